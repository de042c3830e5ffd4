// A double-ended queue in one growing array: it allocates nothing until first used and nothing per element.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <utility>

#include "base/check.hpp"

namespace warren {

// A growable ring buffer with access by index. The capacity is a power of two and doubles when full. A large array is
// freed when pop_front() empties the ring. T must be nothrow-movable.
template <class T>
class Ring {
 public:
  Ring() = default;
  Ring(Ring&& other) noexcept
      : data_(std::exchange(other.data_, nullptr)),
        capacity_(std::exchange(other.capacity_, 0)),
        head_(std::exchange(other.head_, 0)),
        size_(std::exchange(other.size_, 0)) {}
  Ring& operator=(Ring&& other) noexcept {
    std::swap(data_, other.data_);
    std::swap(capacity_, other.capacity_);
    std::swap(head_, other.head_);
    std::swap(size_, other.size_);
    return *this;
  }
  Ring(const Ring&) = delete;
  Ring& operator=(const Ring&) = delete;
  ~Ring() {
    clear();
    std::allocator<T>().deallocate(data_, capacity_);
  }

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  // The size of the array, including unused slots.
  std::size_t heap_bytes() const { return capacity_ * sizeof(T); }
  // Frees the array if the ring is empty.
  void shrink() {
    if (size_ == 0) release();
  }

  T& operator[](std::size_t index) { return data_[slot(index)]; }
  const T& operator[](std::size_t index) const { return data_[slot(index)]; }
  T& front() { return (*this)[0]; }
  const T& front() const { return (*this)[0]; }
  T& back() { return (*this)[size_ - 1]; }
  const T& back() const { return (*this)[size_ - 1]; }

  void push_back(T value) {
    if (size_ == capacity_) grow();
    ::new (static_cast<void*>(data_ + slot(size_))) T(std::move(value));
    ++size_;
  }

  void push_front(T value) {
    if (size_ == capacity_) grow();
    head_ = (head_ + capacity_ - 1) & (capacity_ - 1);
    ::new (static_cast<void*>(data_ + head_)) T(std::move(value));
    ++size_;
  }

  // Removes and returns the first element. Requires: !empty().
  T pop_front() {
    T value = std::move(front());
    std::destroy_at(&front());
    head_ = (head_ + 1) & (capacity_ - 1);
    --size_;
    if (size_ == 0 && capacity_ > kKeptCapacity) release();
    return value;
  }

  // Removes and returns the last element. Requires: !empty().
  T pop_back() {
    T value = std::move(back());
    std::destroy_at(&back());
    --size_;
    return value;
  }

  // Removes the elements in the index range [begin, end) for which wanted(element) is true, testing them in order.
  // Closes the gap by moving the elements before or after it, whichever are fewer.
  template <class Wanted>
  void erase_if(std::size_t begin, std::size_t end, Wanted&& wanted) {
    if (begin >= end) return;
    std::size_t kept_end = begin;
    for (std::size_t i = begin; i < end; ++i)
      if (!wanted((*this)[i]) && kept_end++ != i) (*this)[kept_end - 1] = std::move((*this)[i]);
    std::size_t gap = end - kept_end;
    if (gap == 0) return;
    if (kept_end < size_ - end) {
      for (std::size_t i = kept_end; i-- > 0;) (*this)[i + gap] = std::move((*this)[i]);
      while (gap-- > 0) pop_front();
    } else {
      for (std::size_t i = end; i < size_; ++i) (*this)[i - gap] = std::move((*this)[i]);
      while (gap-- > 0) pop_back();
    }
  }

  // Returns the index of the first element for which is_before(element) is false. Requires: is_before() is also false
  // for all later elements.
  template <class IsBefore>
  std::size_t partition_point(IsBefore&& is_before) const {
    std::size_t low = 0;
    for (std::size_t high = size_; low < high;) {
      const std::size_t middle = low + (high - low) / 2;
      if (is_before((*this)[middle]))
        low = middle + 1;
      else
        high = middle;
    }
    return low;
  }

  void clear() {
    for (std::size_t i = 0; i < size_; ++i) std::destroy_at(data_ + slot(i));
    size_ = 0;
    head_ = 0;
  }

 private:
  static constexpr std::uint32_t kFirstCapacity = 8;
  static constexpr std::uint32_t kKeptCapacity = 4096;
  static constexpr std::uint32_t kCapacityMax = 1u << 31;

  std::size_t slot(std::size_t index) const { return (head_ + index) & (capacity_ - 1); }

  void grow() {
    WARREN_CHECK(capacity_ < kCapacityMax, "a ring has at most 2^31 elements");
    const std::uint32_t capacity = capacity_ == 0 ? kFirstCapacity : capacity_ * 2;
    T* data = std::allocator<T>().allocate(capacity);
    for (std::size_t i = 0; i < size_; ++i) {
      ::new (static_cast<void*>(data + i)) T(std::move(data_[slot(i)]));
      std::destroy_at(data_ + slot(i));
    }
    std::allocator<T>().deallocate(data_, capacity_);
    data_ = data;
    capacity_ = capacity;
    head_ = 0;
  }

  void release() {
    std::allocator<T>().deallocate(std::exchange(data_, nullptr), std::exchange(capacity_, 0));
    head_ = 0;
  }

  T* data_ = nullptr;
  std::uint32_t capacity_ = 0;
  std::uint32_t head_ = 0;
  std::uint32_t size_ = 0;
};

}  // namespace warren

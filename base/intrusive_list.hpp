// A doubly linked list through the records themselves: it allocates nothing and erases in constant time.
#pragma once

#include <boost/intrusive/list.hpp>

namespace warren {

// The hook that links a record into an IntrusiveList; a record needs one hook per list. Links are not checked, so
// records and lists may be destroyed in any order.
using ListLinks = boost::intrusive::list_member_hook<boost::intrusive::link_mode<boost::intrusive::normal_link>>;

// A list that does not own its records. It takes only two words, because it does not store its size.
template <class Record, ListLinks Record::*kLinks>
using IntrusiveList = boost::intrusive::list<Record, boost::intrusive::member_hook<Record, ListLinks, kLinks>,
                                             boost::intrusive::constant_time_size<false>>;

}  // namespace warren

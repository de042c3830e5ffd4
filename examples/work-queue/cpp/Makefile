CXXFLAGS = -std=c++20 -Wall -Wextra
LDLIBS = -lrabbitmq

work-queue: work_queue.cpp
	$(CXX) $(CXXFLAGS) -o $@ $< $(LDLIBS)

/*
 * The replication of one queue with members (a quorum queue). README.md says what is checked and what is left out.
 *
 * In the words of Raft, an epoch is a term, the owner is the leader, and a version is the term and index of the last
 * entry. But no log is kept: a replica is a set of messages, and a catch-up makes it equal to the owner's set. And no
 * votes are stored: a controller names the only candidate of each epoch.
 *
 * There is no network. A node reads the state of its peer in one step, and the search puts that step off for any
 * time, or for ever. Acknowledgements and answers are remembered, so they can be used after they have become untrue.
 */

/* ---- bounds ---- */

#ifndef NODES
#define NODES 3 /* at most 5 */
#endif
#ifndef MEMBERS
#define MEMBERS 3 /* how many of the nodes are members at the start */
#endif
#ifndef MESSAGES
#define MESSAGES 2 /* at most 5 */
#endif
#ifndef EPOCHS
#define EPOCHS 3
#endif
#ifndef RESTARTS
#define RESTARTS 0 /* how often a node restarts with all that it has stored */
#endif
#ifndef FAULTS
#define FAULTS 0 /* how often a replica is put back to an older state, or damaged */
#endif
#ifndef CHANGES
#define CHANGES 0 /* how often an owner begins to add or remove a member */
#endif
#ifndef TIMEOUTS
#define TIMEOUTS 0 /* how often a candidate stops waiting for an absent member */
#endif

/* No protocol survives the loss of the only replica. */
#define FEWEST_MEMBERS (FAULTS > 0 -> 2 : 1)

/* ---- sets of nodes or messages, one bit for each ---- */

#define only(element) (1 << (element))
#define first(count) (only(count) - 1)
#define has(set, element) (((set) >> (element)) & 1)
#define without(set, others) ((set) & ~(others))
#define size(set) (has(set, 0) + has(set, 1) + has(set, 2) + has(set, 3) + has(set, 4))
#define is_majority(nodes, seats) (2 * size((nodes) & (seats)) > size(seats))

/* The search tries every element. Callers reset the result after use, so that it does not tell equal states apart. */
#define choose(result, set)    \
  if                           \
  :: has(set, 0) -> result = 0 \
  :: has(set, 1) -> result = 1 \
  :: has(set, 2) -> result = 2 \
  :: has(set, 3) -> result = 3 \
  :: has(set, 4) -> result = 4 \
  fi

/* ---- state ---- */

/* A version is one number, so that `<` compares the epochs first. Each batch of an epoch has another message. */
#define version_of(epoch, batch) ((epoch) * (MESSAGES + 1) + (batch))
#define epoch_of(version) ((version) / (MESSAGES + 1))
#define batch_of(version) ((version) % (MESSAGES + 1))

mtype = { VERIFIED, UNVERIFIED, DAMAGED };
mtype = { UNUSED, NAMED, CANDIDATE, OWNER };
mtype = { NO_CHANGE, PREPARING, PROPOSED, COMMITTED };

/* What a node has on disk, and whether it may rely on that. */
typedef Replica {
  byte messages;
  byte version;
  mtype trust = VERIFIED
}

/* What the node that was named for an epoch has in memory. It is cleared when that node abandons the epoch. */
typedef Epoch {
  mtype role = UNUSED;
  byte holder;
  byte seats;                   /* the members, as far as the holder knows */

  byte verified_supporters;     /* have answered that they are verified and have no higher version */
  byte supporters;              /* have answered that they are damaged or have no higher version */
  byte damaged_supporters;

  byte messages;                /* all that the owner has, on disk or not */
  byte published;               /* the messages that have a batch in this epoch */
  byte last_batch;              /* batch 0 stands for what the owner had when it won */
  byte confirmed_batch;
  byte message_in[MESSAGES + 1];
  byte stored_by[MESSAGES + 1]; /* for each batch, the nodes that have acknowledged it */

  mtype change = NO_CHANGE;
  byte new_seats                /* equal to `seats` except during a change */
}

Replica replicas[NODES];
byte known_epoch[NODES];
Epoch epochs[EPOCHS + 1]; /* counted from 1 */

/* The controller. It stands for the catalog, which Raft replicates. */
byte latest_epoch;
byte members;
byte unmerged; /* the replicas that have missed an election, and keep their messages until they are released */

/* The protocol does not see these. They keep the search within its bounds and assumptions. */
byte faulty;        /* the replica that is silently old or damaged, if any */
byte used_messages; /* how many different messages were published */
byte used_restarts;
byte used_changes;
byte used_timeouts;

hidden byte i; /* for loops within one step */

/* Short names for the node `self`. All its steps go through `current`, and that is the fence: once it has learnt of
 * an epoch, it takes nothing from an earlier owner. */
#define own replicas[self]
#define current epochs[known_epoch[self]]
#define is_holder_as(wanted_role) (current.role == wanted_role && current.holder == self)

/* ---- the safety property ---- */

/* Every elected owner has every message that is confirmed in an earlier epoch. An old owner may confirm after the
 * election, so both events are recorded, and whichever comes second makes the comparison. While there are unmerged
 * replicas, the owner may lack such a message. It is then checked when the last of these replicas is released. */
#define NEVER 255
byte first_confirmed_in[MESSAGES] = NEVER;
byte last_missing_in[MESSAGES];

inline record_confirm(number) {
  if
  :: known_epoch[self] < first_confirmed_in[number] -> first_confirmed_in[number] = known_epoch[self]
  :: else
  fi;
  printf("node %d confirms message %d in epoch %d\n", self, number, known_epoch[self]);
  assert(last_missing_in[number] <= first_confirmed_in[number])
}

inline record_owner() {
  for (i : 0 .. MESSAGES - 1) {
    if
    :: !unmerged && !has(current.messages, i) && known_epoch[self] > last_missing_in[i] ->
       last_missing_in[i] = known_epoch[self]
    :: else
    fi;
    assert(last_missing_in[i] <= first_confirmed_in[i])
  }
}

/* ---- epochs ---- */

/* The controller needs no reason and knows no versions. So this covers failovers, transfers and lost elections. */
inline name_candidate(node) {
  latest_epoch++;
  epochs[latest_epoch].role = NAMED;
  epochs[latest_epoch].holder = node;
  epochs[latest_epoch].seats = members;
  epochs[latest_epoch].new_seats = members;
  printf("the controller names node %d in epoch %d\n", node, latest_epoch)
}

inline give_up_epoch() {
  current.role = UNUSED;
  current.holder = 0;
  current.seats = 0;
  current.verified_supporters = 0;
  current.supporters = 0;
  current.damaged_supporters = 0;
  current.messages = 0;
  current.published = 0;
  current.last_batch = 0;
  current.confirmed_batch = 0;
  for (i : 0 .. MESSAGES) {
    current.message_in[i] = 0;
    current.stored_by[i] = 0
  }
  current.change = NO_CHANGE;
  current.new_seats = 0
}

inline step_down() {
  if
  :: is_holder_as(CANDIDATE) || is_holder_as(OWNER) -> give_up_epoch()
  :: else
  fi
}

inline learn_next_epoch() {
  step_down();
  known_epoch[self]++;
  printf("node %d learns of epoch %d\n", self, known_epoch[self]);
  if
  :: is_holder_as(NAMED) -> current.role = CANDIDATE
  :: else
  fi
}

/* A new process has the latest catalog before it runs its queues, so the fence need not be on disk. It never resumes
 * an epoch of the old process, whose batch numbers it would use again. */
inline restart() {
  printf("node %d restarts\n", self);
  step_down();
  do
  :: known_epoch[self] < latest_epoch -> learn_next_epoch()
  :: else -> break
  od;
  if
  :: own.trust == VERIFIED -> own.trust = UNVERIFIED
  :: else
  fi
}

/* ---- elections ---- */

#ifdef IGNORE_FENCE
#define election epochs[latest_epoch] /* answers, but goes on following the old owner */
#else
#define election current
#endif

#ifdef TRUST_UNVERIFIED_REPLICA
#define is_trusted(replica) (replica.trust != DAMAGED)
#else
#define is_trusted(replica) (replica.trust == VERIFIED)
#endif

#ifdef SKIP_ELECTION
#define is_ahead_of_candidate false
#else
#define is_ahead_of_candidate (own.version > replicas[election.holder].version)
#endif

/* The candidate's version is constant during its election, so the model compares at once and keeps only the result.
 * An answer that is against the candidate has the same effect as none. */
#define is_asked (election.role == CANDIDATE && election.holder != self && has(election.seats, self))
#define can_support (is_asked && !has(election.supporters, self) && (own.trust == DAMAGED || !is_ahead_of_candidate))

inline support() {
  printf("node %d answers node %d that it is %e\n", self, election.holder, own.trust);
  election.supporters = election.supporters | only(self);
  if
  :: is_trusted(own) -> election.verified_supporters = election.verified_supporters | only(self)
  :: TIMEOUTS > 0 && own.trust == DAMAGED -> election.damaged_supporters = election.damaged_supporters | only(self)
  :: else
  fi
}

/* This majority shares a node with that of every confirm, and a verified replica still has what it acknowledged. */
#define has_verified_majority (is_trusted(own) && is_majority(current.verified_supporters | only(self), current.seats))

/* A confirmed message was on two replicas or more. At most one is faulty, so another has taken part in the
 * comparison. */
#define has_all_answers (own.trust != DAMAGED && (current.supporters | only(self)) == current.seats)

#define can_win (is_holder_as(CANDIDATE) && (has_verified_majority || has_all_answers))

inline become_verified() {
  own.trust = VERIFIED;
  faulty = without(faulty, only(self))
}

inline win() {
  current.role = OWNER;
  current.verified_supporters = 0;
  current.supporters = 0;
  current.damaged_supporters = 0;
  current.messages = own.messages;
  current.stored_by[0] = only(self);
  own.version = version_of(known_epoch[self], 0);
  printf("node %d wins epoch %d with the set of messages %d\n", self, known_epoch[self], own.messages);
  record_owner();
  become_verified();
  /* No election follows the last epoch, so nothing that its owner does could be found wrong. This saves most states. */
  if
  :: known_epoch[self] == EPOCHS && !unmerged -> give_up_epoch()
  :: else
  fi
}

/* After a timeout, a majority of undamaged replicas decides. One of them may be silently old, and the absent member may
 * have the only other copy of a confirmed message. The model has no clock, so the timeout can come at any moment. */
#define undamaged_supporters without(current.supporters | only(self), current.damaged_supporters)
#define has_undamaged_majority (own.trust != DAMAGED && is_majority(undamaged_supporters, current.seats))
#define can_time_out (used_timeouts < TIMEOUTS && is_holder_as(CANDIDATE) && !can_win && has_undamaged_majority)

/* The catalog accepts the list only from the candidate of the latest epoch. */
#define can_win_after_timeout (can_time_out && known_epoch[self] == latest_epoch)

inline win_after_timeout() {
  used_timeouts++;
#ifndef FORGET_ABSENT_REPLICA
  unmerged = unmerged | without(current.seats, current.supporters | only(self));
#endif
  printf("node %d stops waiting, and the set of unmerged replicas is %d\n", self, unmerged);
  win()
}

/* ---- publishing ---- */

/* Messages are alike, so it is enough to try them in the order of their numbers. */
#define publishable without(first(used_messages + 1) & first(MESSAGES), current.published)

/* A repeated message gets a batch too, although that adds nothing to the queue. The owner may have the only copy of
 * it, or share it with replicas whose versions are too low to win. This is Raft's rule for entries of earlier terms. */
inline publish(message) {
  printf("node %d receives message %d\n", self, message);
#ifdef CONFIRM_REPEAT_AT_ONCE
  if
  :: has(current.messages, message) -> record_confirm(message)
  :: else
  fi;
#endif
  current.last_batch++;
  current.message_in[current.last_batch] = message;
  current.messages = current.messages | only(message);
  current.published = current.published | only(message);
  if
  :: message == used_messages -> used_messages++
  :: else
  fi
}

#define is_served (current.role == OWNER && has(current.seats | current.new_seats, self))
#define is_caught_up (own.trust == VERIFIED && epoch_of(own.version) == known_epoch[self])

/* The owner takes this step as well: it sends a batch before its own disk has it, and loses it if it restarts. */
#define can_store_batch (is_served && is_caught_up && batch_of(own.version) < current.last_batch)

inline store_batch() {
  own.version++;
  own.messages = own.messages | only(current.message_in[batch_of(own.version)]);
  current.stored_by[batch_of(own.version)] = current.stored_by[batch_of(own.version)] | only(self);
  printf("node %d stores batch %d of epoch %d\n", self, batch_of(own.version), known_epoch[self])
}

/* During a change the owner cannot know which of the two sets will hold the next election. Their majorities overlap,
 * but that is not enough if a replica is faulty: when three members become two, both must have the message. */
#ifdef IGNORE_NEW_MEMBERS
#define is_enough(nodes) is_majority(nodes, current.seats)
#else
#define is_enough(nodes) (is_majority(nodes, current.seats) && is_majority(nodes, current.new_seats))
#endif

#define have_next_batch current.stored_by[current.confirmed_batch + 1]
#define is_next_batch_safe (has(have_next_batch, self) && is_enough(have_next_batch))
#define can_confirm (is_holder_as(OWNER) && current.confirmed_batch < current.last_batch && is_next_batch_safe)

inline confirm() {
  current.confirmed_batch++;
  record_confirm(current.message_in[current.confirmed_batch])
}

/* ---- catching up ---- */

/* Each part of a catch-up is a step of its own, so an election or a restart can come between any two. A replica that
 * was caught up may need one again, because it can lose its connection. */
#define owners_version version_of(known_epoch[self], current.last_batch)
#define is_behind (own.trust != VERIFIED || !has(current.stored_by[current.last_batch], self))
#define can_catch_up (is_served && current.holder != self && is_behind)
#define surplus without(own.messages, current.messages)
#define missing without(current.messages, own.messages)

inline remove_surplus(message) {
  own.messages = without(own.messages, only(message));
  printf("node %d removes message %d\n", self, message)
}

inline copy_missing(message) {
  own.messages = own.messages | only(message);
  printf("node %d copies message %d\n", self, message)
}

/* Until now the replica has kept its old version. With the new one it could win an election while it lacks messages. */
inline complete_catch_up() {
  own.version = owners_version;
  become_verified();
  for (i : 0 .. current.last_batch) {
    current.stored_by[i] = current.stored_by[i] | only(self)
  }
  printf("node %d has caught up with batch %d of epoch %d\n", self, current.last_batch, known_epoch[self])
}

/* ---- unmerged replicas ---- */

/* The node has learnt of the latest epoch, so its replica no longer changes. */
#define is_merging (has(unmerged, self) && known_epoch[self] == latest_epoch && current.role == OWNER)

/* Until a majority has the merged messages, the next election could still lose them. */
#ifdef RELEASE_BEFORE_REPLICATION
#define are_merged_messages_safe true
#else
#define are_merged_messages_safe is_majority(current.stored_by[current.last_batch], current.seats)
#endif

#define can_release (is_merging && !surplus && are_merged_messages_safe)

inline release() {
  unmerged = without(unmerged, only(self));
  record_owner();
  printf("node %d is released\n", self)
}

/* ---- changes of members ---- */

#define addable without(first(NODES), current.seats)
#define removable (size(current.seats) > FEWEST_MEMBERS -> without(current.seats, only(self)) : 0)
#define can_begin_change (used_changes < CHANGES && is_holder_as(OWNER) && current.change == NO_CHANGE)

inline begin_change(node) {
  used_changes++;
  current.change = PREPARING;
  current.new_seats = current.seats ^ only(node);
  printf("node %d begins to add or remove node %d\n", self, node)
}

/* What was confirmed before the change began had only a majority of the old members. */
#ifdef CHANGE_MEMBERS_EARLY
#define are_new_members_ready true
#else
#define are_new_members_ready is_majority(current.stored_by[current.confirmed_batch], current.new_seats)
#endif

#define can_propose_change (is_holder_as(OWNER) && current.change == PREPARING && are_new_members_ready)

inline propose_change() {
  current.change = PROPOSED;
  printf("node %d proposes the set of members %d\n", self, current.new_seats)
}

/* The controller looks only at the latest epoch: the proposal of an earlier owner has no effect. */
#define can_commit_change (epochs[latest_epoch].change == PROPOSED)

inline commit_change() {
  members = epochs[latest_epoch].new_seats;
  epochs[latest_epoch].change = COMMITTED;
  printf("the controller commits the set of members %d\n", members)
}

/* The owner forgets the acknowledgements of a removed member, which may come back with an empty replica. */
inline learn_of_change() {
  current.change = NO_CHANGE;
  current.seats = current.new_seats;
  for (i : 0 .. MESSAGES) {
    current.stored_by[i] = current.stored_by[i] & current.seats
  }
  printf("node %d learns of the change\n", self)
}

#define is_needed has(members | current.seats | current.new_seats | unmerged, self)
#define can_delete_replica (known_epoch[self] == latest_epoch && !is_needed && own.version != 0)

/* An empty replica counts as verified. That is the worst case, because it then supports every candidate. */
inline delete_replica() {
  own.messages = 0;
  own.version = 0;
  become_verified();
  printf("node %d deletes its replica\n", self)
}

/* ---- processes ---- */

/* Each line of a loop is one indivisible step, and the search tries them in every order. */

proctype Controller() {
  byte node;
end:
  do
  :: atomic { latest_epoch < EPOCHS -> choose(node, members); name_candidate(node); node = 0 }
  :: d_step { can_commit_change -> commit_change() }
  od
}

proctype Node(byte self) {
  byte choice;
end:
  do
  :: d_step { known_epoch[self] < latest_epoch -> learn_next_epoch() }
  :: d_step { used_restarts < RESTARTS -> used_restarts++; restart() }
  :: d_step { can_support -> support() }
  :: d_step { can_win -> win() }
  :: d_step { can_win_after_timeout -> win_after_timeout() }

  :: atomic { is_holder_as(OWNER) && publishable -> choose(choice, publishable); publish(choice); choice = 0 }
  :: d_step { can_store_batch -> store_batch() }
  :: d_step { can_confirm -> confirm() }

#ifdef VERSION_BEFORE_CATCH_UP
  :: d_step { can_catch_up && own.version != owners_version -> own.version = owners_version }
#endif
  :: atomic { can_catch_up && surplus && !has(unmerged, self) -> choose(choice, surplus); remove_surplus(choice); choice = 0 }
  :: atomic { can_catch_up && !surplus && missing -> choose(choice, missing); copy_missing(choice); choice = 0 }
  :: d_step { can_catch_up && !surplus && !missing -> complete_catch_up() }

  :: atomic { is_merging && surplus -> choose(choice, surplus); publish(choice); choice = 0 }
  :: d_step { can_release -> release() }

  :: atomic { can_begin_change && addable -> choose(choice, addable); begin_change(choice); choice = 0 }
  :: atomic { can_begin_change && removable -> choose(choice, removable); begin_change(choice); choice = 0 }
  :: d_step { can_propose_change -> propose_change() }
  :: d_step { is_holder_as(OWNER) && current.change == COMMITTED -> learn_of_change() }
  :: d_step { can_delete_replica -> delete_replica() }
  od
}

/* A fault lasts until every replica that could repair it is merged. */
#define is_no_other_faulty (without(faulty, only(self)) == 0 && !unmerged)

/* One fault of one node. A backup from any moment also covers the loss of the last writes. */
proctype Fault() {
  byte self;
  Replica backup;
  if
  :: atomic {
       choose(self, first(NODES));
       backup.messages = own.messages;
       backup.version = own.version;
       backup.trust = (own.trust == DAMAGED -> DAMAGED : UNVERIFIED)
     }
end:
     d_step {
       is_no_other_faulty;
       restart();
       own.messages = backup.messages;
       own.version = backup.version;
       own.trust = backup.trust;
       faulty = only(self);
       printf("node %d is put back to version (%d, %d)\n", self, epoch_of(own.version), batch_of(own.version));
       /* Equal states must not differ by a backup that is used up. */
       backup.messages = 0;
       backup.version = 0;
       backup.trust = VERIFIED;
       self = 0
     }
  :: atomic {
       choose(self, (unmerged -> 0 : (faulty == 0 -> first(NODES) : faulty)));
       d_step {
         restart();
         own.messages = 0;
         own.trust = DAMAGED;
         faulty = only(self);
         printf("node %d is damaged\n", self);
         self = 0
       }
     }
  fi
}

/* Node 0 owns the empty queue in epoch 1, and the other members have caught up. */
init {
  byte n;
  atomic {
    members = first(MEMBERS);
    name_candidate(0);
    epochs[1].role = OWNER;
    epochs[1].stored_by[0] = members;
    for (n : 0 .. NODES - 1) {
      known_epoch[n] = 1;
      replicas[n].version = (has(members, n) -> version_of(1, 0) : 0);
      run Node(n)
    }
    run Controller();
#if FAULTS > 0
    for (n : 1 .. FAULTS) {
      run Fault()
    }
#endif
  }
}

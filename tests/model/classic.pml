/* A mirrored classic queue on three nodes (README.md). A set of nodes or messages is a number with one bit for each. */

#ifndef MESSAGES
#define MESSAGES 2
#endif
#ifndef FAULTS
#define FAULTS 1 /* how often a disk is damaged */
#endif

#define NONE 3
#define BIT(n) (1 << (n))
#define IN(n, set) (((set) & BIT(n)) != 0)
#define WITHOUT(set, other) ((set) & ~(other))
#define MESSAGES_ON(nodes) ((IN(0, nodes) -> has[0] : 0) | (IN(1, nodes) -> has[1] : 0) | (IN(2, nodes) -> has[2] : 0))
#define LISTED (BIT(owner) | mirrors | former_mirrors | unmerged)

/* ---- the catalog ---- */
byte owner = 0;
byte mirrors = 2;
byte in_sync = 2;
byte former_mirrors;
byte unmerged;
bool was_unmirrored; /* in this epoch */

/* ---- the nodes ---- */
byte has[3];
byte running = 7;
byte verified = 3;
byte damaged;
byte complete = 3; /* their versions show that they have had all that an owner has confirmed or merged */

/* ---- the owner ---- */
bool serves = true;
byte following = 2;      /* the mirrors that have caught up in this epoch */
byte conceded_to = NONE; /* proposed, and not committed yet */

/* ---- the observer ---- */
byte published;
byte faults;
byte owed; /* the confirmed messages of which damage has left a copy */

inline check_owed() {
  assert(WITHOUT(owed, MESSAGES_ON(7)) == 0);
  assert(!serves || WITHOUT(owed, MESSAGES_ON(BIT(owner) | unmerged)) == 0)
}

inline begin_epoch(next) {
  owner = next;
  mirrors = WITHOUT(mirrors, BIT(owner));
  in_sync = WITHOUT(in_sync, BIT(owner));
  former_mirrors = WITHOUT(former_mirrors, BIT(owner));
  was_unmirrored = false;
  serves = false;
  following = 0;
  conceded_to = NONE
}

inline take_place_of(n) {
  mirrors = WITHOUT(mirrors, BIT(n));
  in_sync = WITHOUT(in_sync, BIT(n));
  following = WITHOUT(following, BIT(n));
#ifndef FIRST_LEVEL
  former_mirrors = former_mirrors | BIT(n)
#endif
}

inline begin_serving() {
  serves = true;
  verified = verified | BIT(owner);
  damaged = WITHOUT(damaged, BIT(owner));
  complete = BIT(owner) | (complete & in_sync) /* the others have older versions now */
}

inline merge(sources) {
  complete = (WITHOUT(MESSAGES_ON(sources), has[owner]) == 0 -> complete : 0);
  has[owner] = has[owner] | MESSAGES_ON(sources)
}

#define IS_CANDIDATE (IN(owner, running) && !serves && conceded_to == NONE)

#ifdef IGNORE_UNMIRRORED_EPOCH
#define IS_ANSWER_OUTDATED false
#else
#define IS_ANSWER_OUTDATED was_unmirrored
#endif

#ifdef RELEASE_AS_CANDIDATE
#define MAY_RELEASE true
#else
#define MAY_RELEASE serves
#endif

#ifdef CONVERT_DURING_ELECTION
#define MAY_CONVERT_ALONE (in_sync == 0)
#else
#define MAY_CONVERT_ALONE ((mirrors | former_mirrors) == 0)
#endif

/* The steps that concern one node. */
active [3] proctype node() {
end:
  do
  /* Its process ends. */
  :: d_step { IN(_pid, running) ->
       running = WITHOUT(running, BIT(_pid));
       verified = WITHOUT(verified, BIT(_pid));
       following = WITHOUT(following, BIT(_pid));
       serves = serves && owner != _pid }
  /* Damage takes its first message, or all others. Recovery will notice that. */
  :: atomic { !IN(_pid, running) && faults < FAULTS ->
       faults++;
       if
       :: has[_pid] = WITHOUT(has[_pid], 1)
       :: has[_pid] = has[_pid] & 1
       fi;
       damaged = damaged | BIT(_pid);
#ifdef FIRST_LEVEL
       owed = owed & MESSAGES_ON(7)
#else
       owed = owed & MESSAGES_ON(LISTED)
#endif
     }
  /* It starts again. */
  :: d_step { !IN(_pid, running) ->
       running = running | BIT(_pid);
       if
       :: owner == _pid -> begin_epoch(_pid); in_sync = 0
       :: else -> in_sync = WITHOUT(in_sync, BIT(_pid))
       fi }

  /* A failure, a pause or a change of the policy takes its place as a mirror, or gives it one. */
  :: d_step { IN(_pid, mirrors) -> take_place_of(_pid); was_unmirrored = was_unmirrored || mirrors == 0 }
  :: d_step { owner != _pid && !IN(_pid, mirrors) ->
       mirrors = mirrors | BIT(_pid);
       former_mirrors = WITHOUT(former_mirrors, BIT(_pid)) }
  /* It takes over in a failover. */
  :: d_step { IN(_pid, in_sync) -> take_place_of(owner); begin_epoch(_pid) }
  /* It erases a replica that the catalog does not list. */
  :: d_step { IN(_pid, running) && !IN(_pid, LISTED) && (mirrors == 0 || in_sync != 0) ->
       has[_pid] = 0;
       verified = WITHOUT(verified, BIT(_pid));
       complete = WITHOUT(complete, BIT(_pid));
       check_owed() }

  /* It catches up, which also erases what the owner lacks. Then it joins the in-sync set. */
  :: d_step { serves && IN(_pid, WITHOUT(mirrors & running, unmerged)) ->
       has[_pid] = has[owner];
       following = following | BIT(_pid);
       verified = verified | BIT(_pid);
       complete = complete | BIT(_pid);
       damaged = WITHOUT(damaged, BIT(_pid));
       check_owed() }
  :: d_step { serves && IN(_pid, following) -> in_sync = in_sync | BIT(_pid) }

  /* The owner releases its replica, or begins an epoch in order to merge it. */
  :: d_step { MAY_RELEASE && in_sync == mirrors -> former_mirrors = WITHOUT(former_mirrors, BIT(_pid)) }
  :: d_step { serves && IN(_pid, unmerged & running) ->
       if
       :: WITHOUT(has[_pid], has[owner]) != 0 -> begin_epoch(owner)
       :: WITHOUT(has[_pid], has[owner]) == 0 && WITHOUT(in_sync, following | unmerged) == 0 ->
          unmerged = WITHOUT(unmerged, BIT(_pid))
       :: else
       fi;
       check_owed() }

  /* The candidate concedes to it, and the controller commits that later. */
  :: d_step { IS_CANDIDATE && !IN(owner, verified) && owner != _pid && IN(_pid, WITHOUT(complete & running, damaged)) &&
              (IN(_pid, LISTED) || (mirrors != 0 && in_sync == 0)) ->
       conceded_to = _pid }
  :: d_step { conceded_to == _pid ->
       if
       :: IS_ANSWER_OUTDATED || !IN(_pid, running) || (mirrors == 0 && !IN(_pid, LISTED)) -> begin_epoch(owner)
       :: else -> mirrors = mirrors | BIT(owner); begin_epoch(_pid); in_sync = 0
       fi }
  od
}

/* The steps of the owner. */
active proctype queue() {
end:
  do
  /* It confirms a message, which needs every mirror in sync. */
  :: d_step { serves && published < MESSAGES && WITHOUT(in_sync, following) == 0 ->
       complete = BIT(owner) | following;
       has[0] = has[0] | (IN(0, complete) -> BIT(published) : 0);
       has[1] = has[1] | (IN(1, complete) -> BIT(published) : 0);
       has[2] = has[2] | (IN(2, complete) -> BIT(published) : 0);
       owed = owed | BIT(published);
       published++ }
  /* It wins, without the nodes that are away. */
  :: d_step { IS_CANDIDATE ->
       merge(unmerged & running);
#ifndef SKIP_MERGE
       if
       :: IN(owner, damaged) -> merge(running)
       :: else
       fi;
#endif
#if !defined(FORGET_ABSENT_REPLICA) && !defined(FIRST_LEVEL)
       unmerged = unmerged | (IN(owner, verified) -> 0 : WITHOUT(LISTED, running));
#endif
       begin_serving();
       check_owed() }
  /* A conversion without a mirror in sync makes it the only member, which asks no other replica. */
  :: d_step { IS_CANDIDATE && MAY_CONVERT_ALONE -> begin_serving(); check_owed() }
  od
}

/* The split of a two-node cluster: its generations, the choice of the winner, and one mirrored queue (README.md).
   A set of nodes, generations, notices or messages is a number with one bit for each. */

#ifndef RAM
#define RAM 0 /* 1: node 1 is a ram node. Node 0 is always a disc node, and its name sorts first. */
#endif
#ifndef QUEUE
#define QUEUE 1 /* 0: nobody uses or deletes the queue */
#endif
#ifndef FORCE
#define FORCE 1 /* 0: nobody runs force_boot */
#endif

#define BIT(n) (1 << (n))
#define IN(n, set) (((set) & BIT(n)) != 0)
#define WITHOUT(set, other) ((set) & ~(other))
#define SELF _pid
#define PEER (1 - _pid)
#define IS_RAM(n) (RAM && (n) == 1)

/* ---- the generations ---- */
#define FIRST 0          /* from before the split */
#define OWN(n) (1 + (n)) /* begun by node n during the split */
#define RECOVERED 3      /* begun by the disc node when no node has a log */
#define IS_FROM_RAM_NODE(g) (RAM && (g) == OWN(1))
byte ancestors[4];
byte forced; /* the generations that force_boot has begun, and their descendants */

/* ---- the nodes ---- */
byte generation[2], disk_generation[2];
bool used[2], disk_used[2];
bool has_log[2] = true, disk_has_log[2] = true;
bool has_lost_log[2];       /* a ram node that has restarted, until it installs a snapshot */
bool had_own_generation[2]; /* according to its stored catalog or manifest, which yielding does not change */

/* ---- the network ---- */
#define NOTICE(g, is_used) (2 * (g) + (is_used))
byte notices[2]; /* sent to this node; each may arrive at any time, repeatedly or never */
mtype = { with_queue, without_queue };
mtype snapshot[2]; /* in flight to this node, or 0 */
bool is_healed;
bool is_calm; /* users and crashes have stopped, and old notices are gone */

/* ---- the queue ---- */
#define ACKED_BEFORE_SPLIT 1
#define BACKLOG 2
#define ACCEPTED_BY(n) (4 << (n))
bool has_queue[2] = true;
byte stored[2] = ACKED_BEFORE_SPLIT | BACKLOG;
byte acked[2] = ACKED_BEFORE_SPLIT; /* an acknowledged message stays on disk */
#define READY(n) WITHOUT(stored[n], acked[n])

/* ---- the observer ---- */
byte ever_used, used_before_healing; /* sets of nodes */
bool has_ram_node_crashed;
bool has_recovered; /* the generation RECOVERED has been durable */
byte consumed = ACKED_BEFORE_SPLIT;
bool both_yielded, stuck, used_side_lost, recovered_twice, message_lost, message_returned;

#ifdef COUNT_CONNECTIONS
#define MUST_WIN(n) false /* so that the search continues to the more serious error, in which both nodes yield */
#else
#define MUST_WIN(n) \
  (ever_used == BIT(n) && used_before_healing == BIT(n) && forced == 0 && !(IS_RAM(n) && has_ram_node_crashed))
#endif

/* The name of the flag appears in the verifier's output, where check.sh looks for it. */
#define FORBID(flag, condition) flag = (condition); assert(!flag)

inline check_agreement() {
  FORBID(both_yielded, generation[0] == OWN(1) && generation[1] == OWN(0) && !has_ram_node_crashed)
}

/* ---- the rules, and their broken variants ---- */

#define IS_DURABLE(n) (generation[n] == disk_generation[n] && used[n] == disk_used[n] && has_log[n] == disk_has_log[n])
#define IS_FOUNDER (has_log[SELF] && (generation[SELF] == OWN(SELF) || (generation[SELF] == RECOVERED && SELF == 0)))
#define SERVES_ALONE (QUEUE && has_queue[SELF] && IS_FOUNDER && generation[SELF] == disk_generation[SELF])

/* The last term stands for the founder's name, and then the random id. */
#ifdef IGNORE_USE
#define RANK(g, is_used) (16 * IN(g, forced) + 4 * !IS_FROM_RAM_NODE(g) + 3 - (g))
#else
#define RANK(g, is_used) (16 * IN(g, forced) + 8 * (is_used) + 4 * !IS_FROM_RAM_NODE(g) + 3 - (g))
#endif

#ifdef RESTARTED_RAM_NODE_INSISTS
#define YIELDS_TO_ANY_SIBLING false
#else
#define YIELDS_TO_ANY_SIBLING has_lost_log[SELF]
#endif

#define YIELDS_TO(g, is_used) \
  ((g) != generation[SELF] && !IN(g, ancestors[generation[SELF]]) && \
   (IN(generation[SELF], ancestors[g]) || YIELDS_TO_ANY_SIBLING || \
    RANK(g, is_used) > RANK(generation[SELF], used[SELF])))

/* A follower repeats the values of a notice, which were durable on the founder. */
#ifdef ANNOUNCE_BEFORE_FSYNC
#define MAY_ANNOUNCE (generation[SELF] == disk_generation[SELF] || !has_log[SELF])
#else
#define MAY_ANNOUNCE (IS_DURABLE(SELF) || !has_log[SELF])
#endif

/* A new generation also descends from the one that its founder gave up, of which notices may still arrive. */
#ifdef FORGET_ABANDONED_GENERATION
#define ABANDONED 0
#else
#define ABANDONED (had_own_generation[SELF] -> BIT(OWN(SELF)) : 0)
#endif

#ifdef OLD_SNAPSHOT
#define CATALOG with_queue
#else
#define CATALOG (has_queue[SELF] -> with_queue : without_queue)
#endif

#ifdef DELETE_DURING_SNAPSHOT
#define MAY_DELETE true
#else
#define MAY_DELETE (snapshot[PEER] == 0)
#endif

#ifdef KEEP_ONLY_OWN_EPOCHS
#define IS_WHOLE_REPLICA_DIVERGENT false
#else
#define IS_WHOLE_REPLICA_DIVERGENT (snapshot[SELF] == without_queue && had_own_generation[SELF])
#endif

#ifdef REPUBLISH_ACKED
#define REPLICA stored[SELF]
#else
#define REPLICA READY(SELF)
#endif

#define DIVERGENT (IS_WHOLE_REPLICA_DIVERGENT -> REPLICA : REPLICA & ACCEPTED_BY(SELF))

inline cancel_snapshots() { snapshot[0] = 0; snapshot[1] = 0 }

inline begin_generation(g) {
  ancestors[g] = BIT(FIRST) | BIT(generation[SELF]) | ABANDONED;
  generation[SELF] = g;
  used[SELF] = false;
  has_log[SELF] = true;
  cancel_snapshots()
}

inline mark_used() { used[SELF] = true; ever_used = ever_used | BIT(SELF) }

inline receive(g, is_used) {
  d_step { is_healed && IN(NOTICE(g, is_used), notices[SELF]) && YIELDS_TO(g, is_used) ->
    printf("node %d yields to generation %d, used %d\n", SELF, g, is_used);
    FORBID(used_side_lost, MUST_WIN(SELF));
    generation[SELF] = g;
    used[SELF] = is_used;
    has_log[SELF] = false;
    cancel_snapshots();
    check_agreement() }
}

inline consume(message) {
  d_step { SERVES_ALONE && (READY(SELF) & message) != 0 ->
    printf("node %d delivers message %d, which is acknowledged\n", SELF, message);
    acked[SELF] = acked[SELF] | message;
    consumed = consumed | message;
    mark_used() }
}

/* Clears what no later step reads, which saves states. */
inline forget_queue() {
  has_queue[0] = false; stored[0] = 0; acked[0] = 0;
  has_queue[1] = false; stored[1] = 0; acked[1] = 0;
  consumed = 0
}

/* The loser republishes its divergent messages, and declares the queue again if the winner lacks it. If the winner has
   deleted the queue since the snapshot, the loser applies that deletion to the rest of its replica. */
inline merge() {
  stored[PEER] = stored[PEER] | DIVERGENT;
  acked[PEER] = WITHOUT(acked[PEER], DIVERGENT);
  FORBID(message_lost, had_own_generation[SELF] && WITHOUT(READY(SELF), consumed | READY(PEER)) != 0);
  FORBID(message_returned, (READY(PEER) & ACKED_BEFORE_SPLIT) != 0);
  forget_queue()
}

active [2] proctype node() {
end:
  do
  /* The node continues alone, by itself or because of force_boot. */
  :: atomic { !is_calm && generation[SELF] == FIRST && has_log[SELF] ->
       if
       :: forced = WITHOUT(forced, BIT(OWN(SELF)))
       :: FORCE -> forced = forced | BIT(OWN(SELF))
       fi;
       printf("node %d begins generation %d, forced %d\n", SELF, OWN(SELF), IN(OWN(SELF), forced));
       begin_generation(OWN(SELF)) }
  /* A user changes a definition, or uses another queue. */
  :: d_step { !is_calm && IS_FOUNDER && !used[SELF] -> printf("node %d is used\n", SELF); mark_used() }
#ifdef COUNT_CONNECTIONS
  :: d_step { !is_calm && IS_FOUNDER && used[SELF] -> printf("node %d is idle\n", SELF); used[SELF] = false }
#endif
  :: d_step { !IS_DURABLE(SELF) ->
       printf("node %d fsyncs\n", SELF);
       disk_generation[SELF] = generation[SELF];
       disk_used[SELF] = used[SELF];
       disk_has_log[SELF] = has_log[SELF];
       has_recovered = has_recovered || generation[SELF] == RECOVERED;
       had_own_generation[SELF] = had_own_generation[SELF] || (has_log[SELF] && generation[SELF] == OWN(SELF)) }
  /* A crash and the restart are one step, because a node that is down does nothing. */
  :: d_step { !is_calm ->
       printf("node %d restarts\n", SELF);
       has_lost_log[SELF] = IS_RAM(SELF);
       has_ram_node_crashed = has_ram_node_crashed || IS_RAM(SELF);
       disk_has_log[SELF] = disk_has_log[SELF] && !IS_RAM(SELF);
       generation[SELF] = disk_generation[SELF];
       used[SELF] = disk_used[SELF];
       has_log[SELF] = disk_has_log[SELF];
       cancel_snapshots();
       check_agreement() }

  /* The nodes exchange notices. A disc node also announces a generation that it follows and has no log of. */
  :: d_step { generation[SELF] != FIRST && MAY_ANNOUNCE &&
              !(has_lost_log[SELF] && IS_FROM_RAM_NODE(generation[SELF])) &&
              !IN(NOTICE(generation[SELF], used[SELF]), notices[PEER]) ->
       printf("node %d announces generation %d, used %d\n", SELF, generation[SELF], used[SELF]);
       notices[PEER] = notices[PEER] | BIT(NOTICE(generation[SELF], used[SELF])) }
  :: receive(OWN(0), false)
  :: receive(OWN(0), true)
  :: receive(OWN(1), false)
  :: receive(OWN(1), true)
  :: receive(RECOVERED, false)
  :: receive(RECOVERED, true)

  /* The ram node has no log, and the disc node has no leader: it has yielded, or has never continued alone. */
  :: d_step { RAM && SELF == 0 && is_healed && !has_log[1] && (!has_log[0] || generation[0] == FIRST) ->
       printf("node 0 recovers from its stored catalog\n");
       FORBID(recovered_twice, has_recovered);
       if
       :: generation[0] == FIRST -> forced = WITHOUT(forced, BIT(OWN(0))); begin_generation(OWN(0))
       :: else ->
          forced = WITHOUT(forced, BIT(RECOVERED)) | (IN(generation[0], forced) -> BIT(RECOVERED) : 0);
          begin_generation(RECOVERED)
       fi }

  /* The node with the log sends its catalog, and the other node installs it once its own yield is durable. */
  :: d_step { is_healed && generation[SELF] != FIRST && generation[SELF] == generation[PEER] && has_log[SELF] &&
              !has_log[PEER] && snapshot[PEER] == 0 ->
       printf("node %d sends a snapshot\n", SELF);
       snapshot[PEER] = CATALOG }
  :: d_step { snapshot[SELF] != 0 && IS_DURABLE(SELF) ->
       printf("node %d installs the snapshot\n", SELF);
       merge();
       snapshot[SELF] = 0;
       has_log[SELF] = true;
       disk_has_log[SELF] = true;
       has_lost_log[SELF] = false }

  /* Clients use the queue, or the node deletes it because it sees no consumer. */
  :: d_step { SERVES_ALONE && (stored[SELF] & ACCEPTED_BY(SELF)) == 0 ->
       printf("node %d confirms message %d\n", SELF, ACCEPTED_BY(SELF));
       stored[SELF] = stored[SELF] | ACCEPTED_BY(SELF);
       mark_used() }
  :: consume(BACKLOG)
  :: consume(ACCEPTED_BY(SELF))
  :: d_step { SERVES_ALONE && !IS_RAM(SELF) && MAY_DELETE ->
       printf("node %d deletes the queue\n", SELF);
       has_queue[SELF] = false;
       stored[SELF] = 0;
       acked[SELF] = 0 }
  od
}

active proctype network() {
  d_step {
    printf("the network heals\n");
    is_healed = true;
    used_before_healing = (disk_used[0] -> BIT(0) : 0) | (disk_used[1] -> BIT(1) : 0) };
  /* Whatever can happen after this step can also happen before it, so only agreement remains to be checked. */
  d_step {
    printf("users and crashes stop\n");
    is_calm = true;
    notices[0] = 0; notices[1] = 0;
    ever_used = 0; used_before_healing = 0;
    forget_queue() };
  /* `timeout` is true when no other step is possible. */
  timeout;
  d_step { FORBID(stuck, generation[0] != generation[1] || !has_log[0] || !has_log[1]) }
}

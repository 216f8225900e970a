/* An acker whose relay log is not synced: what survives when hosts lose their power (A4, A10).
 *
 * What stands for what
 * - The master is durable: it keeps its 'written' writes. 'acked' of them were answered OK.
 * - The acker reports 'received'. Its applier can read the relay log up to 'readable', and has 'executed' so many, of
 *   which 'flushed' are on disk. Behind a tear nothing is readable.
 * - Either host loses its power at any moment, also both. The relay log then ends anywhere, perhaps with a tear, and
 *   the position that the acker reports may still be the old one.
 * - The leader is not modelled, nor are fences: reign.pml has them. Here the acker is the candidate.
 *
 * Property S2: a server that counts as proof can execute every acknowledged write. */

#ifndef WRITES
#define WRITES 3
#endif

byte written, acked;
byte received, readable, executed, flushed;
bool is_open = true, is_attached = true, is_proven = true;
bool is_torn, is_restarted, is_promoted;

inline lose_power() {
  executed = flushed;
  do
  :: readable > executed -> readable--
  :: break
  od;
  if
  :: is_torn = true
  :: skip
  fi;
  if
  :: received = readable
  :: skip
  fi;
  is_attached = false;
  is_restarted = true;
#ifndef BREAK_INCARNATION
  is_proven = is_promoted /* A candidate is trusted across its restart. */
#endif
}

active proctype Cluster() {
end:
  do
  :: atomic { is_open && written < WRITES -> written++ }
  :: atomic {
       is_attached && received < written ->
       if
       :: !is_torn && readable == received -> readable++
       :: else -> skip
       fi;
       received++;
       acked = (is_open && received > acked -> received : acked)
     }
  :: atomic { executed < readable -> executed++ }
  :: flushed = executed
  :: atomic { lose_power() }
  :: atomic { is_open = false; is_attached = false } /* The master loses its power. */

  /* The relay log is discarded under the master, open or closed; then the acker follows, and the proof is renewed. */
  :: atomic { is_restarted -> received = executed; readable = executed; is_torn = false; is_restarted = false }
#ifdef BREAK_BEHIND_TEAR
  :: atomic { !is_promoted -> is_attached = true }
#else
  :: atomic { !is_promoted && !is_restarted -> is_attached = true }
#endif
  :: atomic { is_attached && received == written -> is_proven = true; is_open = true }

  /* A failover. */
  :: atomic {
       is_proven && !is_promoted && executed == received ->
#ifndef BREAK_UNFLUSHED
       flushed = executed;
#endif
       is_open = false; is_attached = false; is_promoted = true
     }
  :: assert(!is_proven || readable >= acked)
  od
}

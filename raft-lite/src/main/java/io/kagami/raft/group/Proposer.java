package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.ProposalFailed;
import io.kagami.raft.ProposalFailed.Reason;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.Proposal;
import io.kagami.raft.wire.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Sees this node's proposals through to the log, at most once each and in order.
 *
 * <p>A proposal is submitted only in the term of the last applied entry, and only that term's leader accepts it ({@link Sequencer}).
 * If an entry of a later term is applied first, the proposal can no longer appear, so it is submitted again.
 */
public final class Proposer {
    private static final long TIMEOUT_MS = 15_000;
    private static final long RESEND_MS = 500;
    /** Bounds the forwarded proposals that have not been applied, in messages of full size. */
    private static final int WINDOW_MESSAGES = 4;

    private static final class Pending {
        private final long number;
        private final byte[] command;
        private final long deadlineMs;
        private final CompletableFuture<Long> outcome;

        Pending(long number, byte[] command, long deadlineMs, CompletableFuture<Long> outcome) {
            this.number = number;
            this.command = command;
            this.deadlineMs = deadlineMs;
            this.outcome = outcome;
        }

        int sizeInBytes() {
            return Entry.HEADER_BYTES + command.length;
        }
    }

    /** The failure is null if the proposal was applied at the index. */
    private record Outcome(CompletableFuture<Long> future, long index, ProposalFailed failure) {}

    private final long session;
    private final RaftConfig.Limits limits;
    private final Links links;
    private final LongSupplier clockMs;
    /** Submitted in {@code term}. The numbers are consecutive and continue in {@code unsent}. */
    private final ArrayDeque<Pending> sent = new ArrayDeque<>();

    private final ArrayDeque<Pending> unsent = new ArrayDeque<>();
    /** Outcomes that are withheld until the machine has finished its batch. */
    private final ArrayDeque<Outcome> outcomes = new ArrayDeque<>();

    private long nextNumber;
    private long term;
    private long sentBytes;
    private long resendAtMs;

    public Proposer(long session, RaftConfig.Limits limits, Links links, LongSupplier clockMs) {
        this.session = session;
        this.limits = limits;
        this.links = links;
        this.clockMs = clockMs;
    }

    public void propose(byte[] command, CompletableFuture<Long> outcome) {
        if (command.length > limits.entryBytesMax()) {
            outcome.completeExceptionally(new ProposalFailed(
                    Reason.TOO_LARGE,
                    "an entry of " + command.length + " bytes exceeds the limit of " + limits.entryBytesMax()));
        } else if (waiting() >= limits.queuedProposalsMax()) {
            outcome.completeExceptionally(new ProposalFailed(
                    Reason.OVERLOADED, waiting() + " changes of metadata are waiting already; try again later"));
        } else {
            unsent.add(new Pending(nextNumber++, command, clockMs.getAsLong() + TIMEOUT_MS, outcome));
        }
    }

    public int waiting() {
        return sent.size() + unsent.size();
    }

    /** Submits to this node's own log; false if it took nothing. */
    public boolean submit(Sequencer sequencer) {
        enter(sequencer.term());
        boolean any = false;
        while (!unsent.isEmpty()) {
            Pending next = markSent();
            if (!sequencer.accept(session, oldestNumber(), next.number, next.command)) {
                unsent.addFirst(sent.removeLast());
                sentBytes -= next.sizeInBytes();
                break;
            }
            any = true;
        }
        return any;
    }

    /** Submits to the leader of the term of the last applied entry. Without progress, everything outstanding is sent again. */
    public void forward(Node leader, long leaderTerm) {
        enter(leaderTerm);
        long now = clockMs.getAsLong();
        List<Pending> due = new ArrayList<>();
        if (sent.isEmpty() || now >= resendAtMs) {
            due.addAll(sent);
            resendAtMs = now + RESEND_MS;
        }
        while (!unsent.isEmpty() && sentBytes < (long) WINDOW_MESSAGES * limits.chunkBytes()) {
            due.add(markSent());
        }
        for (int next = 0; next < due.size(); ) {
            long firstNumber = due.get(next).number;
            List<byte[]> commands = new ArrayList<>();
            long bytes = 0;
            do {
                bytes += due.get(next).sizeInBytes();
                commands.add(due.get(next++).command);
            } while (next < due.size() && bytes + due.get(next).sizeInBytes() <= limits.chunkBytes());
            links.send(leader, new Message.Forward(term, session, oldestNumber(), firstNumber, commands));
        }
    }

    void applied(Entry entry) {
        enter(entry.term());
        if (entry.kind() != Entry.Kind.PROPOSAL || Proposal.session(entry) != session) {
            return;
        }
        long number = Proposal.number(entry);
        if (number < oldestNumber()) {
            // It has already failed with OUTCOME_UNKNOWN.
            return;
        }
        if (sent.isEmpty() || sent.element().number != number) {
            throw new IllegalStateException("proposal " + number + " was applied out of order as " + entry);
        }
        Pending done = removeSent();
        resendAtMs = clockMs.getAsLong() + RESEND_MS;
        outcomes.add(new Outcome(done.outcome, entry.index(), null));
    }

    /** A snapshot has replaced entries that this node has not seen. */
    void skipped() {
        while (!sent.isEmpty()) {
            fail(
                    removeSent(),
                    Reason.OUTCOME_UNKNOWN,
                    "The change may have happened: this node caught up from a snapshot.");
        }
    }

    /** Fails the proposals whose time is up, and delivers all outcomes. Callbacks may propose. */
    public void complete(String problem) {
        long now = clockMs.getAsLong();
        while (!sent.isEmpty() && now >= sent.element().deadlineMs) {
            fail(removeSent(), Reason.OUTCOME_UNKNOWN, timedOut("it may still happen", problem));
        }
        while (sent.isEmpty() && !unsent.isEmpty() && now >= unsent.element().deadlineMs) {
            fail(unsent.remove(), Reason.NOT_LEADER, timedOut("it did not happen", problem));
        }
        deliver();
    }

    /** Fails every proposal that has no outcome yet. */
    public void stop(String cause) {
        // A success is still withheld only if the node failed before the machine had finished its batch.
        outcomes.stream()
                .filter(outcome -> outcome.failure() == null)
                .map(Outcome::future)
                .toList()
                .forEach(future -> future.completeExceptionally(
                        new ProposalFailed(Reason.OUTCOME_UNKNOWN, cause + "; the change may have happened")));
        while (!sent.isEmpty()) {
            fail(removeSent(), Reason.OUTCOME_UNKNOWN, cause + "; the change may have happened");
        }
        while (!unsent.isEmpty()) {
            fail(unsent.remove(), Reason.NOT_LEADER, cause);
        }
        deliver();
    }

    private static String timedOut(String outcome, String problem) {
        return "The metadata quorum did not commit the change within " + TIMEOUT_MS / 1000 + " s; " + outcome + "."
                + (problem.isEmpty() ? "" : " " + problem);
    }

    private void enter(long appliedTerm) {
        if (appliedTerm > term) {
            term = appliedTerm;
            while (!sent.isEmpty()) {
                unsent.addFirst(sent.removeLast());
            }
            sentBytes = 0;
        }
    }

    private long oldestNumber() {
        return nextNumber - waiting();
    }

    private Pending markSent() {
        Pending pending = unsent.remove();
        sent.add(pending);
        sentBytes += pending.sizeInBytes();
        return pending;
    }

    private Pending removeSent() {
        Pending pending = sent.remove();
        sentBytes -= pending.sizeInBytes();
        return pending;
    }

    private void fail(Pending pending, Reason reason, String message) {
        outcomes.add(new Outcome(pending.outcome, -1, new ProposalFailed(reason, message)));
    }

    private void deliver() {
        while (!outcomes.isEmpty()) {
            Outcome next = outcomes.remove();
            if (next.failure() == null) {
                next.future().complete(next.index());
            } else {
                next.future().completeExceptionally(next.failure());
            }
        }
    }
}

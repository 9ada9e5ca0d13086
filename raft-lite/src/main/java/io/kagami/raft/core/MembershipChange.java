package io.kagami.raft.core;

/** The data of an entry of the kind MEMBERSHIP: one step for one member, and the membership that results. */
public record MembershipChange(Step step, Member member, Membership result) {
    /** Declared in the order of the stored values. */
    public enum Step {
        ADD_LEARNER(0),
        PROMOTE(1),
        REMOVE(2);

        private final int value;

        Step(int value) {
            this.value = value;
        }
    }

    public static MembershipChange of(Entry entry) {
        Decoder in = new Decoder(entry.data(), 0, entry.sizeInBytes());
        MembershipChange change = new MembershipChange(in.oneOf(Step.values()), Member.read(in), Membership.read(in));
        in.end();
        return change;
    }

    public byte[] encode() {
        Encoder out = new Encoder().int8(step.value);
        member.write(out);
        result.write(out);
        return out.toArray();
    }
}

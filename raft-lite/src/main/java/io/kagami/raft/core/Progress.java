package io.kagami.raft.core;

/**
 * What a member has made durable. A member whose store later lacks any of it has been rolled back.
 *
 * @param voted whether the member has voted in {@code term}
 * @param index of an entry that the member cannot truncate while it stays in {@code term}; 0 if none is known
 * @param indexTerm the term of that entry; 0 if unknown
 */
public record Progress(Member member, long term, boolean voted, long index, long indexTerm) {
    public static Progress read(Decoder in) {
        return new Progress(Member.read(in), in.term(), in.bool(), in.natural(), in.term());
    }

    public void write(Encoder out) {
        member.write(out);
        out.int64(term).bool(voted).int64(index).int64(indexTerm);
    }

    /** Combines two observations of one node, which may have been made in any order. */
    public Progress merge(Progress other) {
        if (member.generation() != other.member.generation()) {
            return member.generation() > other.member.generation() ? this : other;
        }
        if (term != other.term) {
            return term > other.term ? this : other;
        }
        Progress further = index >= other.index ? this : other;
        return new Progress(member, term, voted || other.voted, further.index, further.indexTerm);
    }
}

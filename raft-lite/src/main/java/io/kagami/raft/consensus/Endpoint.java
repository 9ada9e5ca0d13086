package io.kagami.raft.consensus;

import io.kagami.raft.core.Member;
import io.microraft.RaftEndpoint;

/** A member as MicroRaft sees it. The address is not part of its identity. */
record Endpoint(Member member) implements RaftEndpoint {
    static Member member(RaftEndpoint endpointOrNull) {
        return endpointOrNull == null ? null : ((Endpoint) endpointOrNull).member;
    }

    @Override
    public Object getId() {
        return member.node().id();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Endpoint endpoint && member.sameAs(endpoint.member);
    }

    @Override
    public int hashCode() {
        return 31 * member.node().id() + Long.hashCode(member.generation());
    }
}

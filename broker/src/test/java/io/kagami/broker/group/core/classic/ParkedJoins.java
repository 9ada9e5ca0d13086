package io.kagami.broker.group.core.classic;

/** Plants a lost response, so that a simulation can show that it notices one. */
public final class ParkedJoins {
    private ParkedJoins() {}

    public static void forget(Member member) {
        member.joinToken = Member.NO_TOKEN;
    }
}

package io.kagami.broker.core.group;

/** Plants a lost response, so that a simulation can show that it notices one. */
final class ParkedJoins {
    private ParkedJoins() {}

    static void forget(Member member) {
        member.joinToken = Member.NO_TOKEN;
    }
}

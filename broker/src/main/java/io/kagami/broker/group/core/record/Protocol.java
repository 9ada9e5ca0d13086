package io.kagami.broker.group.core.record;

/** One protocol that a member can use, in its order of preference; nobody changes the bytes. */
@SuppressWarnings("ArrayRecordComponent")
public record Protocol(String name, byte[] metadata) {}

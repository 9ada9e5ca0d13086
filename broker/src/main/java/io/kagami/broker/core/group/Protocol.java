package io.kagami.broker.core.group;

/** One protocol that a member can use, in its order of preference; nobody changes the bytes. */
@SuppressWarnings("ArrayRecordComponent")
record Protocol(String name, byte[] metadata) {}

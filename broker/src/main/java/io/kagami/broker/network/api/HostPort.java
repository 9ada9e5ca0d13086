package io.kagami.broker.network.api;

/** Where clients reach a listener. */
public record HostPort(String host, int port) {}

package io.kagami.broker.core.cluster;

/**
 * A registered node.
 *
 * @param epoch the metadata index of its registration
 * @param fenced whether it is starting, stopped or unreachable; a fenced broker leads nothing and is in no ISR
 */
public record BrokerImage(Registration registration, long epoch, boolean fenced) {
    public int id() {
        return registration.id();
    }

    BrokerImage withFenced(boolean value) {
        return new BrokerImage(registration, epoch, value);
    }
}

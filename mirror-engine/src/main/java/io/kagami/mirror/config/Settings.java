package io.kagami.mirror.config;

import java.time.Instant;
import java.util.Optional;

/** The dynamic settings of a mirror: its own configuration and the broker-wide options. Changed on the mirror's loop; read by any thread. */
public final class Settings {
    private volatile MirrorConfig config;
    private volatile EngineOptions options;
    private volatile Instant frozenAt;
    private volatile boolean transactional;

    public Settings(MirrorConfig config, EngineOptions options) {
        this.config = config;
        this.options = options;
    }

    public MirrorConfig config() {
        return config;
    }

    public EngineOptions options() {
        return options;
    }

    /** The time of the recovery point, or empty unless the cluster is frozen. */
    public Optional<Instant> frozenAt() {
        return Optional.ofNullable(frozenAt);
    }

    /** @param point null after the take-over */
    public void setFrozenAt(Instant point) {
        frozenAt = point;
    }

    /** See {@link io.kagami.mirror.MirrorSpec#transactional}. */
    public boolean isTransactional() {
        return transactional;
    }

    public void setTransactional(boolean now) {
        transactional = now;
    }

    public void change(MirrorConfig now) {
        config = now;
    }

    public void change(EngineOptions now) {
        options = now;
    }
}

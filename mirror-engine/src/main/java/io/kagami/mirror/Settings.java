package io.kagami.mirror;

/** What can change while a mirror runs: its own configuration, and that of the broker for all mirrors. Changed on the mirror's loop, read by any thread. */
public final class Settings {
    private volatile MirrorConfig config;
    private volatile EngineOptions options;

    Settings(MirrorConfig config, EngineOptions options) {
        this.config = config;
        this.options = options;
    }

    MirrorConfig config() {
        return config;
    }

    EngineOptions options() {
        return options;
    }

    public void change(MirrorConfig now) {
        config = now;
    }

    public void change(EngineOptions now) {
        options = now;
    }
}

package io.kagami.mirror.config;

/** The dynamic settings of a mirror: its own configuration and the broker-wide options. Changed on the mirror's loop; read by any thread. */
public final class Settings {
    private volatile MirrorConfig config;
    private volatile EngineOptions options;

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

    public void change(MirrorConfig now) {
        config = now;
    }

    public void change(EngineOptions now) {
        options = now;
    }
}

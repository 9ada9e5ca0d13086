package io.kagami.cli.view;

/** What the CLI prints if a signal ends it during a prompt or an operation. */
public final class ExitHint {

    private static volatile Runnable current = () -> {};

    private ExitHint() {}

    /** Called once, by the main method. */
    public static void install() {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> current.run(), "exit-hint"));
    }

    public static void set(Runnable print) {
        current = print;
    }

    public static void clear() {
        current = () -> {};
    }
}

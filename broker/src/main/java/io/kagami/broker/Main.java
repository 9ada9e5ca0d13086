package io.kagami.broker;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ConfigOverride;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.config.image.ImageConfig;
import io.kagami.broker.tools.adopt.AdoptionFailed;
import io.kagami.log.StorageFault;
import io.kagami.protocol.Transports;
import io.kagami.raft.StoreFault;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.text.DecimalFormatSymbols;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.slf4j.LoggerFactory;

/**
 * {@code [--config] FILE [--override key=value]...}: runs a broker until SIGTERM or Ctrl-C. Exit codes: 0 stopped as asked, 1 failed (the
 * reason is in the log and, in one line, on standard error), 2 wrong usage.
 */
public final class Main {
    public static final int OK = 0;
    public static final int FAILED = 1;
    public static final int USAGE = 2;

    private static final String HELP = "usage: kagami server [--config] FILE [--override key=value]...";

    private Main() {}

    public static void main(String[] args) throws InterruptedException {
        AddressCache.shorten();
        Transports.setMachineId();
        initializeLibraries();
        int code = run(args, System.err);
        if (code != OK) {
            System.exit(code);
        }
    }

    /**
     * Configuring Logback is the longest step of a start, so libraries that do not log are initialized meanwhile. A class that asked for a logger
     * before the join would get a substitute.
     */
    private static void initializeLibraries() throws InterruptedException {
        LoggingSetupLoop logging = new LoggingSetupLoop();
        ApiKeys.clientApis();
        ManagementFactory.getOperatingSystemMXBean();
        ManagementFactory.getMemoryPoolMXBeans();
        ServerArguments.parse("server.properties");
        BrokerConfigReader.parse(
                List.of("listeners=PLAINTEXT://127.0.0.1:9092", "log.dirs=/data"), "server.properties");
        TopicConfigs.names();
        Uuid.randomUuid();
        DecimalFormatSymbols.getInstance(Locale.ROOT);
        logging.await();
    }

    /** Returns only when the broker has not started. */
    static int run(String[] args, PrintStream err) throws InterruptedException {
        if (Stream.of(args).anyMatch(arg -> arg.equals("--help") || arg.equals("-h"))) {
            err.println(HELP);
            return OK;
        }
        ServerArguments arguments;
        try {
            arguments = ServerArguments.parse(args);
        } catch (IllegalArgumentException e) {
            err.println(e.getMessage() + "\n" + HELP);
            return USAGE;
        }
        ImageConfig image = arguments.imageRoot() == null
                ? null
                : new ImageConfig(arguments.imageRoot(), System.getenv(), LoggerFactory.getLogger(Main.class)::warn);
        UnaryOperator<String> explained = image == null ? UnaryOperator.identity() : image::withVariables;
        try {
            new ShutdownLoop(image == null ? start(arguments) : start(arguments, image)).await();
            return OK;
        } catch (ConfigFault | StorageFault | StoreFault | AdoptionFailed e) {
            err.println(explained.apply("kagami: " + e.getMessage()));
        } catch (FileSystemException e) {
            err.println("kagami: " + e.getFile() + " cannot be used: " + reason(e));
        } catch (IOException e) {
            err.println(explained.apply("kagami: " + e.getMessage()));
        } catch (RuntimeException | Error e) {
            LoggerFactory.getLogger(Main.class).error("the broker cannot start", e);
        }
        return FAILED;
    }

    private static Broker start(ServerArguments arguments) throws IOException {
        BrokerConfig config = BrokerConfig.load(arguments.file(), arguments.overrides());
        return Broker.start(config, InstantSource.system(), Main::fatal);
    }

    private static Broker start(ServerArguments arguments, ImageConfig image) throws IOException {
        image.secretProperties().forEach(System.getProperties()::putIfAbsent);
        BrokerConfig config = image.load(
                arguments.file(),
                arguments.overrides().stream().map(ConfigOverride::parse).toList(),
                BrokerConfigReader::load);
        return Broker.start(config, InstantSource.system(), Main::fatal, UnaryOperator.identity(), image.scramUsers());
    }

    private static String reason(FileSystemException e) {
        if (e instanceof FileAlreadyExistsException || e instanceof NotDirectoryException) {
            return "it is a file, not a directory";
        }
        if (e instanceof NoSuchFileException) {
            return "it does not exist and cannot be created there";
        }
        if (e instanceof AccessDeniedException) {
            return "permission denied";
        }
        return e.getReason() == null ? e.getClass().getSimpleName() : e.getReason();
    }

    /** After a bug nothing in memory can be trusted; the logs and the metadata are recovered at the next start. */
    private static void fatal(String what, Throwable failure) {
        LoggerFactory.getLogger(Main.class).error("{}; terminating the broker", what, failure);
        Runtime.getRuntime().halt(FAILED);
    }
}

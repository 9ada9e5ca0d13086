package io.kagami.cli.mirrors.action;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Wire;
import java.io.PrintWriter;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Repeats a command that the nodes cannot run together while their releases differ. Such a refusal has changed nothing. */
final class UpgradeWait {
    private static final long RETRY_MS = 5_000;
    private static final long WAIT_MS = 3_600_000;

    private UpgradeWait() {}

    /** @param proceed is called before each retry, and false ends the wait */
    static MirrorResponse send(Supplier<MirrorResponse> command, PrintWriter err, BooleanSupplier proceed) {
        MirrorResponse response = command.get();
        for (long waitedMs = 0;
                response.errorCode() == Errors.UNSUPPORTED_VERSION.code() && waitedMs < WAIT_MS;
                waitedMs += RETRY_MS) {
            if (waitedMs == 0) {
                err.println("Waiting up to an hour for the upgrade; Ctrl-C ends the retries, but undoes nothing: "
                        + Printable.text(Wire.sentence(response.errorCode(), response.errorMessage())));
            }
            if (!Watch.rest(RETRY_MS) || !proceed.getAsBoolean()) {
                break;
            }
            response = command.get();
        }
        return response;
    }
}

package io.kagami.broker.network.api;

import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.security.SecurityPolicy;
import java.nio.file.Path;
import java.util.List;

/** Mirror configuration checks for handler tests. */
public final class Admissions {
    private Admissions() {}

    /** With a broker's default policy, and the key file in the directory. */
    public static ConfigAdmission in(Path directory) {
        return new ConfigAdmission(
                new MirrorCredentials(
                        new SecurityPolicy.AllowList(
                                List.of(), directory.resolve("mirror-secrets.key"), List.of(), List.of(), List.of()),
                        List.of(),
                        MirrorCredentials.Membership.SINGLE_NODE),
                feature -> true,
                false);
    }
}

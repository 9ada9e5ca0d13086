package io.kagami.broker.bucket.format;

import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.DynamicConfigValidator;
import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterRecordCodec;
import io.kagami.broker.metadata.core.ClusterSecrets;
import io.kagami.broker.metadata.core.ClusterSnapshot;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.Printable;
import io.kagami.protocol.security.SecurityFault;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.utils.Utils;

/**
 * The metadata of a point, with the secrets that a key file opens. The methods that take credentials read that file.
 *
 * @param missing printable names of the secrets that must be set again
 */
public record PointState(ClusterState state, List<String> missing) {
    /** @param problem why only the names of the secrets are stored */
    public record Sealed(ByteBuffer metadata, ByteBuffer secrets, Optional<String> problem) {}

    public static Sealed seal(ClusterState state, MirrorCredentials credentials) {
        ClusterSecrets split = ClusterSecrets.of(state, PointState::isSecret);
        ByteBuffer metadata = ByteBuffer.wrap(ClusterSnapshot.encode(split.rest()));
        List<String> names = split.records().stream().flatMap(PointState::names).toList();
        if (names.isEmpty()) {
            return new Sealed(metadata, ByteBuffer.allocate(0), Optional.empty());
        }
        ByteWriter clear = new ByteWriter();
        clear.list(split.records(), record -> clear.bytes(ByteBuffer.wrap(ClusterRecordCodec.encode(record))));
        ByteWriter out = new ByteWriter();
        out.list(names, out::string);
        Optional<String> problem = Optional.empty();
        try {
            out.string(credentials.seal(Base64.getEncoder().encodeToString(clear.toBytes())));
        } catch (SecurityFault e) {
            out.string(null);
            problem = Optional.of(e.getMessage());
        }
        return new Sealed(metadata, ByteBuffer.wrap(out.toBytes()), problem);
    }

    /** @throws IllegalStateException if a later release has written the metadata */
    public static ClusterState withoutSecrets(Point point) {
        return ClusterSnapshot.decode(Utils.toArray(point.metadata()));
    }

    /** As {@link #withoutSecrets}, but empty for a pin that has only heads. */
    public static Optional<ClusterImage> imageOf(Point point) {
        return point.metadata().hasRemaining() ? Optional.of(withoutSecrets(point)) : Optional.empty();
    }

    /** A mirror keeps the secrets that cannot be decrypted, so that its key can still be added later. */
    public static PointState open(Point point, Optional<MirrorCredentials> credentials) {
        ClusterState state = withoutSecrets(point);
        List<String> missing = new ArrayList<>();
        new TreeMap<>(state.mirrors()).forEach((mirror, spec) -> new TreeMap<>(spec.configs()).forEach((key, value) -> {
            if (MirrorCredentials.isEncrypted(key, value)
                    && credentials
                            .filter(keys -> keys.decrypts(mirror, key, value))
                            .isEmpty()) {
                missing.add(key + " of the mirror " + mirror);
            }
        }));
        if (point.secrets().hasRemaining()) {
            ByteReader in = new ByteReader(point.secrets().duplicate());
            List<String> names = in.list(in::string);
            Optional<String> opened =
                    Optional.ofNullable(in.string()).flatMap(text -> credentials.flatMap(keys -> keys.unseal(text)));
            if (opened.isPresent()) {
                ByteReader clear =
                        new ByteReader(ByteBuffer.wrap(Base64.getDecoder().decode(opened.get())));
                state = new ClusterSecrets(state, clear.list(() -> ClusterRecordCodec.decode(clear.bytes()))).joined();
            } else {
                names.forEach(name -> missing.add(Printable.text(name)));
            }
        }
        return new PointState(state, List.copyOf(missing));
    }

    /** An unknown key may be a secret too. */
    private static boolean isSecret(String brokerKey) {
        BrokerKey known = BrokerKey.byKey().get(brokerKey);
        return known == null
                ? !DynamicConfigValidator.THROTTLES.contains(brokerKey)
                : known.rule().type() == ConfigDef.Type.PASSWORD;
    }

    private static Stream<String> names(ClusterRecord record) {
        if (record instanceof BrokerConfigChanged configs) {
            return configs.changes().keySet().stream().sorted().map(key -> "the broker config " + Printable.of(key));
        }
        return record instanceof CredentialsChanged user
                ? Stream.of("the SCRAM user " + Printable.of(user.user()))
                : Stream.empty();
    }
}

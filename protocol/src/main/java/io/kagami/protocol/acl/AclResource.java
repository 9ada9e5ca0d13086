package io.kagami.protocol.acl;

import io.kagami.protocol.MirrorResource;
import java.util.Optional;
import java.util.stream.Stream;

/** Kafka's ACL resource types, and Kagami's own for mirrors. */
public enum AclResource {
    TOPIC(2),
    GROUP(3),
    CLUSTER(4),
    TRANSACTIONAL_ID(5),
    DELEGATION_TOKEN(6),
    USER(7),
    CLUSTER_MIRROR(MirrorResource.TYPE);

    /** The name of the only CLUSTER resource. */
    public static final String CLUSTER_NAME = "kafka-cluster";

    private final byte code;

    AclResource(int code) {
        this.code = (byte) code;
    }

    public byte code() {
        return code;
    }

    public static Optional<AclResource> fromCode(byte code) {
        return Stream.of(values()).filter(type -> type.code == code).findFirst();
    }
}

package io.kagami.broker.config;

import static io.kagami.broker.config.ValueRule.any;
import static io.kagami.broker.config.ValueRule.bool;
import static io.kagami.broker.config.ValueRule.doubles;
import static io.kagami.broker.config.ValueRule.ints;
import static io.kagami.broker.config.ValueRule.longs;

import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.core.group.GroupSettings;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/** The definition of each broker config. Validation, DescribeConfigs and docs/reference/configuration.md derive from it. */
@SuppressWarnings("ImmutableEnumChecker") // ValueRule is deeply immutable
public enum BrokerKey {
    NODE_ID(
            "node.id",
            "1",
            ints(0),
            Update.READ_ONLY,
            "ID of this node, unique in the cluster. broker.id is a synonym."),
    CLUSTER_ID(
            "cluster.id",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Cluster ID. If unset, a new cluster generates one and a joining node adopts it."),
    PROCESS_ROLES(
            "process.roles",
            "broker,controller",
            ValueRule.roles(),
            Update.READ_ONLY,
            "A broker hosts partitions and serves clients. A controller can be a voter of the metadata quorum."),
    QUORUM_VOTERS(
            "controller.quorum.voters",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "The founding voters of a new cluster, as comma-separated id@host:port. A node that is not listed joins through them."),
    QUORUM_BOOTSTRAP(
            "controller.quorum.bootstrap.servers",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Controller listeners of an existing cluster that this node joins, as comma-separated host:port. The node's own address is skipped."),
    QUORUM_ELECTION_TIMEOUT(
            "controller.quorum.election.timeout.ms",
            "300",
            ints(1),
            Update.READ_ONLY,
            "How long a candidate for the leadership of the metadata quorum waits for votes after it has flushed its own. The duration of that flush and a random delay are added."),
    QUORUM_ELECTION_BACKOFF(
            "controller.quorum.election.backoff.max.ms",
            "2000",
            ints(0),
            Update.READ_ONLY,
            "The election timeout doubles with each failed election, up to this value."),
    QUORUM_FETCH_TIMEOUT(
            "controller.quorum.fetch.timeout.ms",
            "2000",
            ints(0),
            Update.READ_ONLY,
            "Silence after which the voters replace the leader of the metadata quorum, and a leader without a majority resigns. Rounded up to whole seconds, and to at least 2."),
    CONTROLLER_LISTENERS(
            "controller.listener.names",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Name of the listener for metadata traffic between nodes. Every controller of a multi-node cluster has it in listeners;"
                    + " a broker may omit it there. Of several names, only the first is opened."),
    INTER_BROKER_LISTENER(
            "inter.broker.listener.name",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Listener for replication and other requests between brokers. Defaults to the listener named PLAINTEXT, or else the first."),
    INTER_BROKER_PROTOCOL(
            "security.inter.broker.protocol",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Selects the listener that is named after this security protocol, instead of inter.broker.listener.name."),
    RACK(
            "broker.rack",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Rack of this broker. The replicas of a partition are spread over racks."),
    REPLICA_SELECTOR(
            "replica.selector.class",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "With org.apache.kafka.common.replica.RackAwareReplicaSelector, the leader sends a consumer to an in-sync replica whose broker.rack equals its client.rack."),
    HEARTBEAT_INTERVAL(
            "broker.heartbeat.interval.ms",
            "1000",
            ints(1),
            Update.READ_ONLY,
            "Interval between a broker's heartbeats to the controller."),
    SESSION_TIMEOUT(
            "broker.session.timeout.ms",
            "6000",
            ints(1),
            Update.READ_ONLY,
            "Time without a heartbeat after which the controller fences a broker and moves its leaderships."),
    CONTROLLED_SHUTDOWN(
            "controlled.shutdown.enable",
            "true",
            bool(),
            Update.READ_ONLY,
            "Moves leaderships to other brokers before this broker stops."),
    AUTO_REBALANCE(
            "auto.leader.rebalance.enable",
            "true",
            bool(),
            Update.READ_ONLY,
            "Periodically returns leadership to the preferred replica of each partition."),
    REBALANCE_INTERVAL(
            "leader.imbalance.check.interval.seconds",
            "300",
            longs(1),
            Update.READ_ONLY,
            "Interval between automatic preferred leader elections."),
    REPLICA_LAG(
            "replica.lag.time.max.ms",
            "30000",
            longs(1, Long.MAX_VALUE / 2),
            Update.READ_ONLY,
            "Time after which a follower that has not caught up leaves the ISR."),
    REPLICA_FETCH_WAIT(
            "replica.fetch.wait.max.ms",
            "500",
            ints(0),
            Update.READ_ONLY,
            "Maximum time that a follower's fetch waits for new records."),
    REPLICA_FETCH_BYTES(
            "replica.fetch.max.bytes",
            "4194304",
            ints(0),
            Update.READ_ONLY,
            "Bytes per partition in a follower's fetch. A larger first batch is still returned."),
    REPLICA_RESPONSE_BYTES(
            "replica.fetch.response.max.bytes",
            "10485760",
            ints(0),
            Update.READ_ONLY,
            "Bytes in the whole response to a follower's fetch. A larger first batch is still returned."),
    REPLICA_FETCHERS(
            "num.replica.fetchers",
            "1",
            ints(1),
            Update.DYNAMIC,
            "Number of replication connections to each leader broker. The internal mirror topics use one more."),
    LISTENERS(
            "listeners",
            "PLAINTEXT://127.0.0.1:9092",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Listeners to bind, as comma-separated NAME://host:port. Port 0 selects a free port."),
    ADVERTISED_LISTENERS(
            "advertised.listeners",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Addresses returned to clients in metadata. Defaults to listeners. An empty host stands for the name of this machine."),
    SECURITY_MAP(
            "listener.security.protocol.map",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Maps custom listener names to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, as NAME:PROTOCOL."),
    ALLOW_PLAINTEXT(
            "allow.plaintext",
            "false",
            bool(),
            Update.READ_ONLY,
            "Allows a PLAINTEXT listener, SASL/PLAIN without TLS, or an SSL controller listener without required client certificates, on a non-loopback address."),
    AUTHORIZER(
            "authorizer.class.name",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Set to org.apache.kafka.metadata.authorizer.StandardAuthorizer to enforce and mirror ACLs."),
    SUPER_USERS(
            "super.users",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Principals that no ACL restricts, separated by semicolons, such as User:admin;User:ops."),
    ALLOW_IF_NO_ACL(
            "allow.everyone.if.no.acl.found",
            "false",
            bool(),
            Update.READ_ONLY,
            "Allows everyone to use a resource that no ACL covers. Does not apply to mirrors."),
    FAILED_LOGIN_DELAY(
            "connection.failed.authentication.delay.ms",
            "100",
            ints(0),
            Update.READ_ONLY,
            "Delay before the response to a failed SASL login."),
    LOGIN_PLUGINS(
            "sasl.plugin.path",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "JAR files, or directories of them, with the callback handlers and principal builders of listeners."),
    LOGIN_PLUGIN_THREADS(
            "sasl.plugin.threads",
            "64",
            ints(1, 1024),
            Update.READ_ONLY,
            "Concurrent plug-in calls for each listener and mechanism."),
    AUDIT_LOG(
            "audit.log.file",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "The audit log. Defaults to audit.log in the metadata directory."),
    LOG_DIRS(
            "log.dirs",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Log directories, comma-separated, ideally one per disk. Required unless log.dir is set."),
    LOG_DIR("log.dir", "", any(ConfigDef.Type.LIST), Update.READ_ONLY, "Log directory, used if log.dirs is unset."),
    MIN_FREE_BYTES(
            "log.disk.min.free.bytes",
            "-1",
            longs(-1),
            Update.DYNAMIC,
            "Free space at which a log directory stops taking records. -1 means 2% of the disk, between 256 MiB and 4 GiB, but at most a quarter of it. 0 disables the floor."),
    SCRUB_INTERVAL(
            "log.scrub.interval.ms",
            "604800000",
            longs(1_000),
            Update.DYNAMIC,
            "Time from the start of one scrub pass to the start of the next."),
    SCRUB_RATE(
            "log.scrub.io.max.bytes.per.second",
            "8388608",
            longs(ScrubRequest.BYTES_PER_SECOND_MIN),
            Update.DYNAMIC,
            "Limit on the read rate of the scrub. Each segment counts as 128 KiB more than its size."),
    BUCKET_URL(
            "bucket.url",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Location of the continuous backup: s3://BUCKET/PREFIX, or file:/DIRECTORY for an existing directory that all brokers share. If unset, there is no backup."),
    BUCKET_ENDPOINT(
            "bucket.endpoint",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "URL of an S3-compatible server. If unset, Amazon S3 is used."),
    BUCKET_REGION("bucket.region", "us-east-1", any(ConfigDef.Type.STRING), Update.READ_ONLY, "Region of the bucket."),
    BUCKET_PATH_STYLE(
            "bucket.path.style",
            "auto",
            ValueRule.oneOf("auto", "true", "false"),
            Update.READ_ONLY,
            "Whether requests name the bucket in the path instead of the host name. With auto, they do if bucket.endpoint is set."),
    BUCKET_CREDENTIALS(
            "bucket.credentials",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Absolute path of an AWS credentials file, whose changes need no restart, or chain for the AWS SDK's default provider chain. Required for S3."),
    BUCKET_ENCRYPTION(
            "bucket.encryption",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Server-side encryption that each upload requests: AES256, aws:kms or aws:kms:dsse. If unset, it is aws:kms with bucket.kms.key.id, and otherwise the bucket's default."),
    BUCKET_KMS_KEY_ID(
            "bucket.kms.key.id",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "The KMS key that each upload requests. With aws:kms, Amazon S3 needs its whole ARN; other servers also take an ID, an alias or none."),
    BUCKET_INTERVAL(
            "bucket.interval.ms",
            "30000",
            longs(100, 86_400_000),
            Update.READ_ONLY,
            "Interval at which a recovery point is stored in the bucket."),
    BUCKET_HISTORY(
            "bucket.history.ms",
            "259200000",
            longs(1_000, 3_153_600_000_000L),
            Update.READ_ONLY,
            "Time for which recovery points are kept."),
    BUCKET_CACHE(
            "bucket.cache.bytes",
            "-1",
            longs(-1),
            Update.READ_ONLY,
            "Disk space for records that were read from the bucket; -1 takes an eighth of the free space, up to 1 GiB."),
    REMOTE_STORAGE(
            "remote.log.storage.system.enable",
            "false",
            ValueRule.bool(),
            Update.READ_ONLY,
            "Whether topics may begin to offload to bucket.url. Mirror topics then do so if their source topics are tiered."),
    REMOTE_COPY_RATE(
            "remote.log.manager.copy.max.bytes.per.second",
            "9223372036854775807",
            longs(1),
            Update.DYNAMIC,
            "Limit on the rate at which a broker uploads chunks to the bucket."),
    REMOTE_FETCH_RATE(
            "remote.log.manager.fetch.max.bytes.per.second",
            "9223372036854775807",
            longs(1),
            Update.DYNAMIC,
            "Limit on the rate at which a broker reads offloaded records."),
    REMOTE_READER_THREADS(
            "remote.log.reader.threads",
            "10",
            ints(1),
            Update.DYNAMIC,
            "Limit on a broker's concurrent reads of offloaded records."),
    LOCAL_RETENTION_MS(TopicKey.LOCAL_RETENTION_MS),
    LOCAL_RETENTION_BYTES(TopicKey.LOCAL_RETENTION_BYTES),
    METADATA_LOG_DIR(
            "metadata.log.dir",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Directory of the metadata log. Defaults to cluster_metadata in the first log directory. If it names a log directory, cluster_metadata in that one is used."),
    RECOVERY_THREADS(
            "num.recovery.threads.per.data.dir",
            "8",
            ints(1, 1024),
            Update.DYNAMIC,
            "Threads per log directory that load logs at startup. Shutdown uses at least 8."),
    NUM_PARTITIONS("num.partitions", "1", ints(1, 100_000), Update.READ_ONLY, "Default partition count of new topics."),
    REPLICATION_FACTOR(
            "default.replication.factor",
            "3",
            ints(1, 32_767),
            Update.READ_ONLY,
            "Replication factor of new topics, including mirror topics. Unless it is set, it is capped at the number of brokers."),
    AUTO_CREATE(
            "auto.create.topics.enable",
            "true",
            bool(),
            Update.READ_ONLY,
            "Creates an unknown topic when a Metadata request names it and allows auto-creation, unless any topic is forwarded."),
    DELETE_TOPICS("delete.topic.enable", "true", bool(), Update.READ_ONLY, "Allows clients to delete topics."),
    REQUEST_BYTES(
            "socket.request.max.bytes",
            "104857600",
            ints(1024),
            Update.READ_ONLY,
            "Maximum request size. Values above 1 GiB are capped."),
    SEND_BUFFER(
            "socket.send.buffer.bytes",
            "1048576",
            ints(-1),
            Update.READ_ONLY,
            "SO_SNDBUF of the connections that clients and followers open, or -1 for the OS default. Linux caps it at net.core.wmem_max, so prefer -1 for high-latency consumers or followers."),
    RECEIVE_BUFFER(
            "socket.receive.buffer.bytes",
            "-1",
            ints(-1),
            Update.READ_ONLY,
            "SO_RCVBUF of the connections that clients and followers open, or -1 for the OS default."),
    MESSAGE_BYTES(TopicKey.MAX_MESSAGE_BYTES),
    DECOMPRESSED_BYTES(TopicKey.MAX_DECOMPRESSED_MESSAGE_BYTES),
    FETCH_BYTES(
            "fetch.max.bytes",
            "57671680",
            ints(1024),
            Update.READ_ONLY,
            "Maximum size of a Fetch response. Values above 1 GiB are capped."),
    SEGMENT_BYTES(TopicKey.SEGMENT_BYTES),
    COMPRESSION_TYPE(TopicKey.COMPRESSION_TYPE),
    COMPRESSION_GZIP_LEVEL(TopicKey.COMPRESSION_GZIP_LEVEL),
    COMPRESSION_LZ4_LEVEL(TopicKey.COMPRESSION_LZ4_LEVEL),
    COMPRESSION_ZSTD_LEVEL(TopicKey.COMPRESSION_ZSTD_LEVEL),
    ROLL_MS(TopicKey.SEGMENT_MS),
    INDEX_INTERVAL(TopicKey.INDEX_INTERVAL_BYTES),
    INDEX_BYTES(TopicKey.SEGMENT_INDEX_BYTES, ints(12)),
    FLUSH_MESSAGES(TopicKey.FLUSH_MESSAGES),
    FLUSH_MS(TopicKey.FLUSH_MS),
    FLUSH_UNREPLICATED(
            "log.flush.unreplicated.enable",
            "true",
            bool(),
            Update.READ_ONLY,
            "Flushes a write with acks=all, an offset commit or a transaction before its response, if no other replica has it."),
    CLEANUP_POLICY(TopicKey.CLEANUP_POLICY),
    RETENTION_HOURS(
            "log.retention.hours",
            "168",
            ints(-1),
            Update.READ_ONLY,
            "Default retention time in hours, or -1 for no limit."),
    RETENTION_MINUTES(
            "log.retention.minutes",
            "",
            any(ConfigDef.Type.INT),
            Update.READ_ONLY,
            "Default retention time in minutes. Overrides log.retention.hours."),
    RETENTION_MS(
            "log.retention.ms",
            "",
            any(ConfigDef.Type.LONG),
            Update.DYNAMIC,
            "Default retention time in milliseconds. Overrides log.retention.minutes and log.retention.hours."),
    RETENTION_BYTES(TopicKey.RETENTION_BYTES, longs(-1)),
    RETENTION_CHECK(
            "log.retention.check.interval.ms",
            "300000",
            longs(1, Long.MAX_VALUE / 2),
            Update.READ_ONLY,
            "Interval between checks for segments that exceed retention."),
    DELETE_DELAY(TopicKey.FILE_DELETE_DELAY_MS),
    ROLL_JITTER(TopicKey.SEGMENT_JITTER_MS),
    PREALLOCATE(TopicKey.PREALLOCATE),
    MIN_IN_SYNC(TopicKey.MIN_INSYNC_REPLICAS),
    UNCLEAN_ELECTION(TopicKey.UNCLEAN_LEADER_ELECTION_ENABLE),
    CLEANER_ENABLE(
            "log.cleaner.enable",
            "true",
            bool(),
            Update.READ_ONLY,
            "Runs the log cleaner, which compacts topics with cleanup.policy=compact."),
    CLEANER_THREADS("log.cleaner.threads", "1", ints(1, 64), Update.DYNAMIC, "Number of log cleaner threads."),
    CLEANER_RATE(
            "log.cleaner.io.max.bytes.per.second",
            "1.7976931348623157E308",
            doubles(1.0, Double.MAX_VALUE),
            Update.DYNAMIC,
            "Limit on the combined read and write rate of all cleaner threads."),
    CLEANER_MAP(
            "log.cleaner.dedupe.buffer.size",
            "134217728",
            longs(1 << 20),
            Update.DYNAMIC,
            "Memory for the offset maps of all cleaner threads, at 24 bytes per key. Allocated only during compaction, which can take half as much again. If unset, at most a sixteenth of the heap."),
    CLEANER_MAP_LOAD(
            "log.cleaner.io.buffer.load.factor",
            "0.9",
            doubles(0.05, 0.99),
            Update.DYNAMIC,
            "Maximum load factor of the cleaner's offset map."),
    CLEANER_BUFFER(
            "log.cleaner.io.buffer.size",
            "524288",
            ints(8192, 1 << 30),
            Update.DYNAMIC,
            "Memory for the I/O buffers of all cleaner threads. Capped at 32 MiB per thread."),
    CLEANER_BACKOFF(
            "log.cleaner.backoff.ms",
            "15000",
            longs(0, Integer.MAX_VALUE),
            Update.DYNAMIC,
            "Time that the cleaner sleeps when no log needs compaction."),
    CLEANER_RATIO(TopicKey.MIN_CLEANABLE_DIRTY_RATIO),
    CLEANER_DELETE_RETENTION(TopicKey.DELETE_RETENTION_MS),
    CLEANER_MIN_LAG(TopicKey.MIN_COMPACTION_LAG_MS),
    CLEANER_MAX_LAG(TopicKey.MAX_COMPACTION_LAG_MS),
    TIMESTAMP_TYPE(TopicKey.MESSAGE_TIMESTAMP_TYPE),
    TIMESTAMP_BEFORE(TopicKey.MESSAGE_TIMESTAMP_BEFORE_MAX_MS),
    TIMESTAMP_AFTER(TopicKey.MESSAGE_TIMESTAMP_AFTER_MAX_MS),
    PRODUCER_EXPIRY(
            "producer.id.expiration.ms",
            "86400000",
            ints(1),
            Update.DYNAMIC,
            "Idle time after which a partition expires a producer ID that has no open transaction."),
    TRANSACTION_PARTITIONS(
            "transaction.state.log.num.partitions",
            "50",
            ints(1, 10_000),
            Update.READ_ONLY,
            "Partition count of __transaction_state. Applies when the topic is created."),
    TRANSACTION_REPLICAS(
            "transaction.state.log.replication.factor",
            "3",
            ValueRule.shorts(1),
            Update.READ_ONLY,
            "Replication factor of __transaction_state, capped at the number of brokers."),
    TRANSACTION_TIMEOUT(
            "transaction.max.timeout.ms",
            "900000",
            ints(1),
            Update.READ_ONLY,
            "Maximum transaction.timeout.ms that a producer may request."),
    TRANSACTIONAL_ID_EXPIRATION(
            "transactional.id.expiration.ms",
            "604800000",
            ints(1),
            Update.READ_ONLY,
            "Idle time after which a transactional ID expires."),
    OFFSETS_PARTITIONS(
            "offsets.topic.num.partitions",
            "50",
            ints(1, 10_000),
            Update.READ_ONLY,
            "Partition count of __consumer_offsets. Applies when the topic is created."),
    OFFSETS_REPLICAS(
            "offsets.topic.replication.factor",
            "3",
            ValueRule.shorts(1),
            Update.READ_ONLY,
            "Replication factor of __consumer_offsets, capped at the number of brokers."),
    GROUP_MIN_SESSION(
            "group.min.session.timeout.ms",
            "6000",
            ints(0),
            Update.READ_ONLY,
            "Minimum session timeout of a classic group member."),
    GROUP_MAX_SESSION(
            "group.max.session.timeout.ms",
            "1800000",
            ints(1),
            Update.READ_ONLY,
            "Maximum session timeout of a classic group member."),
    GROUP_SIZE("group.max.size", "10000", ints(1), Update.READ_ONLY, "Maximum number of members in a classic group."),
    GROUP_DELAY(
            "group.initial.rebalance.delay.ms",
            "3000",
            ints(0),
            Update.READ_ONLY,
            "Time that the first rebalance of an empty group waits for more members."),
    CONSUMER_SESSION(
            "group.consumer.session.timeout.ms",
            "45000",
            ints(1),
            Update.READ_ONLY,
            "Default session timeout of groups that use the consumer protocol (KIP-848)."),
    CONSUMER_MIN_SESSION(
            "group.consumer.min.session.timeout.ms",
            "45000",
            ints(1),
            Update.READ_ONLY,
            "Lower bound of the group config consumer.session.timeout.ms."),
    CONSUMER_MAX_SESSION(
            "group.consumer.max.session.timeout.ms",
            "60000",
            ints(1),
            Update.READ_ONLY,
            "Upper bound of the group config consumer.session.timeout.ms."),
    CONSUMER_HEARTBEAT(
            "group.consumer.heartbeat.interval.ms",
            "5000",
            ints(1),
            Update.READ_ONLY,
            "Default heartbeat interval of groups that use the consumer protocol."),
    CONSUMER_MIN_HEARTBEAT(
            "group.consumer.min.heartbeat.interval.ms",
            "5000",
            ints(1),
            Update.READ_ONLY,
            "Lower bound of the group config consumer.heartbeat.interval.ms."),
    CONSUMER_MAX_HEARTBEAT(
            "group.consumer.max.heartbeat.interval.ms",
            "15000",
            ints(1),
            Update.READ_ONLY,
            "Upper bound of the group config consumer.heartbeat.interval.ms."),
    CONSUMER_ASSIGNMENT(
            "group.consumer.assignment.interval.ms",
            "1000",
            ints(0),
            Update.DYNAMIC,
            "Default minimum time between two assignment computations for a group."),
    CONSUMER_MIN_ASSIGNMENT(
            "group.consumer.min.assignment.interval.ms",
            "0",
            ints(0),
            Update.READ_ONLY,
            "Lower bound of the group config consumer.assignment.interval.ms."),
    CONSUMER_MAX_ASSIGNMENT(
            "group.consumer.max.assignment.interval.ms",
            "15000",
            ints(0),
            Update.READ_ONLY,
            "Upper bound of the group config consumer.assignment.interval.ms."),
    CONSUMER_MAX_SIZE(
            "group.consumer.max.size",
            "2147483647",
            ints(1),
            Update.READ_ONLY,
            "Maximum number of members in a group that uses the consumer protocol."),
    CONSUMER_ASSIGNORS(
            "group.consumer.assignors",
            "uniform,range",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Server-side assignors that members may request. The first is the default."),
    GROUP_PROTOCOLS(
            "group.coordinator.rebalance.protocols",
            "classic,consumer,streams",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Enabled group protocols. classic is required, and share groups are always enabled."),
    CONSUMER_MIGRATION(
            "group.consumer.migration.policy",
            "bidirectional",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Allowed online migration between the classic and consumer protocols: bidirectional, upgrade, downgrade or disabled."),
    SHARE_SESSION(GroupKey.SHARE_SESSION, Bound.DEFAULT, ints(1), Update.READ_ONLY),
    SHARE_MIN_SESSION(GroupKey.SHARE_SESSION, Bound.MIN, ints(1), Update.READ_ONLY),
    SHARE_MAX_SESSION(GroupKey.SHARE_SESSION, Bound.MAX, ints(1), Update.READ_ONLY),
    SHARE_HEARTBEAT(GroupKey.SHARE_HEARTBEAT, Bound.DEFAULT, ints(1), Update.READ_ONLY),
    SHARE_MIN_HEARTBEAT(GroupKey.SHARE_HEARTBEAT, Bound.MIN, ints(1), Update.READ_ONLY),
    SHARE_MAX_HEARTBEAT(GroupKey.SHARE_HEARTBEAT, Bound.MAX, ints(1), Update.READ_ONLY),
    SHARE_ASSIGNMENT(GroupKey.SHARE_ASSIGNMENT_INTERVAL, Bound.DEFAULT, ints(0), Update.DYNAMIC),
    SHARE_MIN_ASSIGNMENT(GroupKey.SHARE_ASSIGNMENT_INTERVAL, Bound.MIN, ints(0), Update.READ_ONLY),
    SHARE_MAX_ASSIGNMENT(GroupKey.SHARE_ASSIGNMENT_INTERVAL, Bound.MAX, ints(0), Update.READ_ONLY),
    SHARE_LOCK_DURATION(GroupKey.SHARE_LOCK_DURATION, Bound.DEFAULT, ints(1_000, 3_600_000), Update.READ_ONLY),
    SHARE_MIN_LOCK_DURATION(GroupKey.SHARE_LOCK_DURATION, Bound.MIN, ints(1_000, 3_600_000), Update.READ_ONLY),
    SHARE_MAX_LOCK_DURATION(GroupKey.SHARE_LOCK_DURATION, Bound.MAX, ints(1_000, 3_600_000), Update.READ_ONLY),
    SHARE_DELIVERY_LIMIT(GroupKey.SHARE_DELIVERY_LIMIT, Bound.DEFAULT, ints(2, 25), Update.READ_ONLY),
    SHARE_MIN_DELIVERY_LIMIT(GroupKey.SHARE_DELIVERY_LIMIT, Bound.MIN, ints(2, 25), Update.READ_ONLY),
    SHARE_MAX_DELIVERY_LIMIT(GroupKey.SHARE_DELIVERY_LIMIT, Bound.MAX, ints(2, 25), Update.READ_ONLY),
    SHARE_RECORD_LOCKS(GroupKey.SHARE_RECORD_LOCKS, Bound.DEFAULT, ints(100, 10_000), Update.READ_ONLY),
    SHARE_MIN_RECORD_LOCKS(GroupKey.SHARE_RECORD_LOCKS, Bound.MIN, ints(100, 10_000), Update.READ_ONLY),
    SHARE_MAX_RECORD_LOCKS(GroupKey.SHARE_RECORD_LOCKS, Bound.MAX, ints(100, 10_000), Update.READ_ONLY),
    SHARE_MAX_SIZE(
            "group.share.max.size",
            Integer.toString(GroupSettings.DEFAULT.shareMembersMax()),
            ints(1, 1_000),
            Update.READ_ONLY,
            "Maximum number of members in a share group."),
    SHARE_SESSIONS(
            "group.share.max.share.sessions",
            Integer.toString(GroupSettings.DEFAULT.shareSessionsMax()),
            ints(1),
            Update.READ_ONLY,
            "Maximum number of share sessions on this broker."),
    STREAMS_SESSION(GroupKey.STREAMS_SESSION, Bound.DEFAULT, ints(1), Update.READ_ONLY),
    STREAMS_MIN_SESSION(GroupKey.STREAMS_SESSION, Bound.MIN, ints(1), Update.READ_ONLY),
    STREAMS_MAX_SESSION(GroupKey.STREAMS_SESSION, Bound.MAX, ints(1), Update.READ_ONLY),
    STREAMS_HEARTBEAT(GroupKey.STREAMS_HEARTBEAT, Bound.DEFAULT, ints(1), Update.READ_ONLY),
    STREAMS_MIN_HEARTBEAT(GroupKey.STREAMS_HEARTBEAT, Bound.MIN, ints(1), Update.READ_ONLY),
    STREAMS_MAX_HEARTBEAT(GroupKey.STREAMS_HEARTBEAT, Bound.MAX, ints(1), Update.READ_ONLY),
    STREAMS_ASSIGNMENT(GroupKey.STREAMS_ASSIGNMENT_INTERVAL, Bound.DEFAULT, ints(0), Update.DYNAMIC),
    STREAMS_MIN_ASSIGNMENT(GroupKey.STREAMS_ASSIGNMENT_INTERVAL, Bound.MIN, ints(0), Update.READ_ONLY),
    STREAMS_MAX_ASSIGNMENT(GroupKey.STREAMS_ASSIGNMENT_INTERVAL, Bound.MAX, ints(0), Update.READ_ONLY),
    STREAMS_INITIAL_DELAY(GroupKey.STREAMS_INITIAL_DELAY, Bound.DEFAULT, ints(0), Update.READ_ONLY),
    STREAMS_STANDBYS(GroupKey.STREAMS_STANDBYS, Bound.DEFAULT, ints(0), Update.READ_ONLY),
    STREAMS_MAX_STANDBYS(GroupKey.STREAMS_STANDBYS, Bound.MAX, ints(0), Update.READ_ONLY),
    STREAMS_TASK_OFFSETS(GroupKey.STREAMS_TASK_OFFSET_INTERVAL, Bound.DEFAULT, ints(1), Update.READ_ONLY),
    STREAMS_MIN_TASK_OFFSETS(GroupKey.STREAMS_TASK_OFFSET_INTERVAL, Bound.MIN, ints(1), Update.READ_ONLY),
    STREAMS_RACK_TAGS(
            "group.streams.rack.aware.assignment.tags",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Default for the group config streams.rack.aware.assignment.tags."),
    STREAMS_MAX_SIZE(
            "group.streams.max.size",
            Integer.toString(GroupSettings.DEFAULT.streamsMembersMax()),
            ints(1),
            Update.READ_ONLY,
            "Maximum number of members in a streams group."),
    OFFSET_METADATA(
            "offset.metadata.max.bytes",
            "4096",
            ints(0, 10_922),
            Update.READ_ONLY,
            "Maximum size of the metadata string in an offset commit."),
    OFFSETS_RETENTION(
            "offsets.retention.minutes",
            "10080",
            ints(1),
            Update.READ_ONLY,
            "Time after which the committed offsets of an empty group expire."),
    OFFSETS_RETENTION_CHECK(
            "offsets.retention.check.interval.ms",
            "600000",
            longs(1),
            Update.READ_ONLY,
            "Interval between checks for expired offsets."),
    COORDINATOR_STATE(
            "coordinator.state.max.bytes",
            "0",
            longs(0),
            Update.READ_ONLY,
            "Estimated heap that the groups, committed offsets and transactional IDs of a node may take before new ones are refused. 0 means a quarter of the maximum heap."),
    FETCH_SESSIONS(
            "max.incremental.fetch.session.cache.slots",
            "1000",
            ints(0, 1_000_000),
            Update.READ_ONLY,
            "Maximum number of cached incremental fetch sessions."),
    METRICS_LISTENER(
            "metrics.listener",
            "http://127.0.0.1:9464",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "HTTP address of /metrics, /health and the status page. An empty value disables them; port 0 selects a free port."
                    + " If the default port is in use, the node starts without them and logs a warning."),
    METRICS_PER_PARTITION(
            "metrics.per.partition.enable",
            "false",
            bool(),
            Update.READ_ONLY,
            "Adds series per partition to /metrics: offsets, size and consumer group lag."),
    METRICS_GROUP_SERIES(
            "metrics.group.series.max",
            "5000",
            ints(0),
            Update.READ_ONLY,
            "Pairs of consumer group and topic for which a node reports lag. The others are summed as (other)."),
    METRICS_LOOKUP_TIMEOUT(
            "metrics.lookup.timeout.ms",
            "1000",
            ints(1, 10_000),
            Update.READ_ONLY,
            "How long a scrape waits for committed offsets, and then for high watermarks. Lag that is not read in time is reported as unknown."),
    STATUS_PAGE(
            "status.page.enable",
            "loopback",
            ValueRule.oneOf("loopback", "true", "false"),
            Update.READ_ONLY,
            "Serves the status page, which has no authentication, at / of metrics.listener. With loopback, only if that listener is on a loopback address."),
    NETWORK_THREADS(
            "num.network.threads",
            "0",
            ints(0, 1024),
            Update.DYNAMIC,
            "Number of network I/O threads, or 0 for one per core."),
    PARTITION_LOOPS(
            "num.partition.loops",
            "0",
            ints(0, 1024),
            Update.READ_ONLY,
            "Number of threads per log directory that write to partitions, or 0 for one per core."),
    MAX_CONNECTIONS(
            "max.connections",
            "10000",
            ints(1),
            Update.DYNAMIC,
            "Maximum number of client connections. The open file limit (ulimit -n) also applies."),
    MAX_CONNECTIONS_PER_IP(
            "max.connections.per.ip",
            "2147483647",
            ints(0),
            Update.DYNAMIC,
            "Maximum number of connections from one IP address. Further connections are closed."),
    MAX_CONNECTIONS_OVERRIDES(
            "max.connections.per.ip.overrides",
            "",
            any(ConfigDef.Type.STRING),
            Update.DYNAMIC,
            "Per-host connection limits, as comma-separated host:count."),
    MAX_CONNECTION_RATE(
            "max.connection.creation.rate",
            "2147483647",
            ints(1),
            Update.DYNAMIC,
            "Maximum new connections per second, averaged over 10 s. Further connections are delayed."),
    IDLE_MS(
            "connections.max.idle.ms",
            "600000",
            longs(-1),
            Update.READ_ONLY,
            "Time after which an idle connection is closed: at least 1000, or -1 for never."),
    IGNORED_CHANGES(
            "config.changes.ignored",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Keys whose dynamic values are ignored, comma-separated. Use it to recover from a dynamic config that locks clients out."),
    MIRROR_REFRESH(
            "mirror.metadata.refresh.interval.ms",
            "60000",
            ints(100),
            Update.DYNAMIC,
            "Interval at which mirrors sync with their source. Unless it is set, topics, partitions and group offsets are synced"
                    + " more often: every 5 s in a small mirror."),
    MIRROR_FETCHERS(
            "mirror.num.replica.fetchers",
            "1",
            ints(1, 64),
            Update.DYNAMIC,
            "Number of fetcher connections per mirror and source broker. If unset, a catch-up opens up to 32 more on a long link, and up to 9 for a large backlog on a short one."),
    MIRROR_RATE(
            "mirror.replication.throttled.rate",
            "9223372036854775807",
            longs(1),
            Update.DYNAMIC,
            "Limit on the combined fetch rate of all mirrors, in bytes per second."),
    MIRROR_RETRY_INITIAL(
            "mirror.failed.retry.initial.backoff.ms",
            "100",
            ints(1),
            Update.READ_ONLY,
            "Initial backoff before a FAILED mirror partition is retried."),
    MIRROR_RETRY_MAX(
            "mirror.failed.retry.max.backoff.ms",
            "300000",
            ints(1),
            Update.READ_ONLY,
            "Maximum backoff before a FAILED mirror partition is retried."),
    MIRROR_RETRY_ATTEMPTS(
            "mirror.failed.retry.max.attempts",
            "20",
            ints(0),
            Update.READ_ONLY,
            "Maximum automatic retries of a FAILED mirror partition. 0 disables them."),
    MIRROR_FRAME_BYTES(
            "mirror.fetch.hard.max.bytes",
            "134217728",
            ints(1 << 20),
            Update.READ_ONLY,
            "Maximum size of a response from a source broker."),
    MIRROR_IN_FLIGHT(
            "mirror.fetch.in.flight.max.bytes",
            "134217728",
            longs(1 << 20),
            Update.READ_ONLY,
            "Maximum bytes fetched but not yet appended, across all mirrors."),
    MIRROR_BUFFER_BYTES(
            "mirror.buffer.bytes",
            "0",
            longs(0),
            Update.READ_ONLY,
            "Set by `kagami move`. Unless it is 0, the node only relays topics: it drops the records that the target has, and keeps about this many bytes."),
    MIRROR_SOURCE_HOSTS(
            "mirror.source.allowed.hosts",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "Hosts that a source may advertise as its brokers, such as *.example.com. If unset, any valid broker address is allowed."),
    MIRROR_KEY_FILE(
            "mirror.secrets.key.file",
            "",
            any(ConfigDef.Type.STRING),
            Update.READ_ONLY,
            "File with the key that encrypts mirror credentials. Defaults to mirror-secrets.key in the metadata log directory."),
    MIRROR_PATHS(
            "mirror.allowed.paths",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Files and directories on the broker that a mirror config may reference."),
    MIRROR_URLS(
            "mirror.sasl.allowed.urls",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "OAuth token endpoints that a mirror config may use."),
    MIRROR_CLASSES(
            "mirror.sasl.allowed.classes",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "Login modules and callback handlers allowed in addition to Kafka's for PLAIN, SCRAM and OAUTHBEARER."),
    MIRROR_JAAS_OPTIONS(
            "mirror.sasl.allowed.jaas.options",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "JAAS options allowed for plug-in login modules."),
    MIRROR_PLUGINS(
            "mirror.sasl.plugin.path",
            "",
            any(ConfigDef.Type.LIST),
            Update.READ_ONLY,
            "JAR files, or directories of them, that contain SASL plug-ins."),
    MIRROR_STATE_PARTITIONS(
            "mirror.state.topic.num.partitions",
            "50",
            ints(1, 1000),
            Update.READ_ONLY,
            "Partition count of __mirror_state. Applies when the topic is created."),
    MIRROR_LEDGER_RETENTION(
            "mirror.ledger.retention.ms",
            "31536000000",
            longs(-1),
            Update.READ_ONLY,
            "Age at which receipts of past stops and acknowledged entries are deleted from the loss ledger; -1 keeps them."),
    MIRROR_STATE_REPLICAS(
            "mirror.state.topic.replication.factor",
            "3",
            ints(1, Short.MAX_VALUE),
            Update.READ_ONLY,
            "Replication factor of __mirror_state and __mirror_ledger, capped at the number of brokers.");

    private enum Update {
        READ_ONLY,
        DYNAMIC
    }

    /** What a broker key is for a group config. */
    private enum Bound {
        DEFAULT,
        MIN,
        MAX
    }

    private final String key;
    private final String defaultValue;
    private final ValueRule rule;
    private final Update update;
    private final String doc;

    BrokerKey(String key, String defaultValue, ValueRule rule, Update update, String doc) {
        this.key = key;
        this.defaultValue = defaultValue;
        this.rule = rule;
        this.update = update;
        this.doc = doc;
    }

    BrokerKey(GroupKey group, Bound bound, ValueRule rule, Update update) {
        this(
                switch (bound) {
                    case DEFAULT -> group.brokerKey();
                    case MIN -> group.minKey();
                    case MAX -> group.maxKey();
                },
                Integer.toString(
                        switch (bound) {
                            case DEFAULT -> group.span().usual();
                            case MIN -> group.span().min();
                            case MAX -> group.span().max();
                        }),
                rule,
                update,
                switch (bound) {
                            case DEFAULT -> "Default for";
                            case MIN -> "Lower bound of";
                            case MAX -> "Upper bound of";
                        }
                        + " the group config " + group.key() + ".");
    }

    /** The broker-level default of a topic config. */
    BrokerKey(TopicKey topic) {
        this(topic, topic.rule());
    }

    /** The broker-level default of a topic config, with a narrower range in the server file. */
    BrokerKey(TopicKey topic, ValueRule rule) {
        this(
                topic.brokerKey(),
                topic.defaultValue(),
                rule,
                Update.DYNAMIC,
                "Default for the topic config " + topic.key() + ".");
    }

    public String key() {
        return key;
    }

    /** Empty if the key has no default. */
    public String defaultValue() {
        return defaultValue;
    }

    public ValueRule rule() {
        return rule;
    }

    public String doc() {
        return doc;
    }

    /** Whether the key can be changed without a restart. */
    public boolean dynamic() {
        return update == Update.DYNAMIC;
    }

    /** Checks the type and range of a dynamic update. Returns Kafka's error message, or null if both are valid. */
    public String updateError(String value) {
        try {
            rule.validator().ensureValid(key, ConfigDef.parseType(key, value, rule.type()));
            return null;
        } catch (ConfigException e) {
            return e.getMessage();
        }
    }

    public static Map<String, BrokerKey> byKey() {
        Map<String, BrokerKey> all = new TreeMap<>();
        for (BrokerKey each : values()) {
            all.put(each.key, each);
        }
        return all;
    }

    /** The value in the server file, or the default. */
    public String valueIn(StaticConfig config) {
        BrokerSetting setting = config.shown().get(key());
        return setting == null || setting.inFile() == null ? defaultValue() : setting.inFile();
    }
}

package io.kagami.protocol.status;

import java.util.Map;
import java.util.Optional;

/** The catalogue of remedies. Their names are published, and their sentences take the values of the {@link Notice}. */
public enum Remedy {
    /** For a failure without a remedy of its own, which includes one without a known code. It removes no record. */
    RECOVER("Fix the cause, then run `kagami mirrors recover NAME --topics TOPICS`", "recover NAME --topics TOPICS"),
    FOLLOW_SOURCE(
            "Fail over to keep them",
            new Destructive(
                    "To follow the source, run `kagami mirrors recover NAME --topics TOPICS --truncate-local`",
                    "leaves them only in kept ranges, or nowhere with salvage=false"),
            "recover NAME --topics TOPICS --truncate-local"),
    REWIND_LOG(
            "Run `kagami mirrors recover NAME --topics TOPICS --truncate-local` to copy those offsets again",
            "recover NAME --topics TOPICS --truncate-local"),
    TRUNCATE_LOCAL(
            "Check first that the source has the copy to keep",
            new Destructive(
                    "Use --truncate-local to truncate them",
                    "leaves them only in kept ranges, or nowhere with salvage=false"),
            "recover NAME --topics TOPICS --truncate-local"),
    FROM_SCRATCH(
            "Check that the source is the right cluster; in a failback, check cluster.id first",
            new Destructive(
                    "Use --from-scratch to truncate them and mirror the partition again",
                    "leaves them only in kept ranges, or nowhere with salvage=false"),
            "recover NAME --topics TOPICS --from-scratch"),
    STOP_TOPIC(
            "If that was a mistake, " + UndoAdvice.FOR_TOPICS.offer(),
            new Destructive(
                    "If it was intended, run `kagami mirrors accept NAME --topics TOPICS`",
                    "deletes the records and their group offsets"),
            "kept NAME --topics TOPICS"),
    REPLACE_TOPIC(
            "The destination keeps its records. If that was a mistake, " + UndoAdvice.FOR_TOPICS.offer(),
            new Destructive(
                    "To mirror the new topic instead, run `kagami mirrors accept NAME --topics TOPICS`",
                    "loses all old records and group offsets"),
            "failover NAME --topics TOPICS"),
    DECIDE_ON_PREDECESSOR(
            "If that was a mistake, " + UndoAdvice.FOR_PREDECESSOR.offer(),
            new Destructive(
                    "If it was intended, run `kagami mirrors accept NAME --topics TOPICS`", "deletes the old topic"),
            "kept NAME --topics TOPICS"),
    CORRECT_ADDRESS(
            "Correct DNS or bootstrap.servers and run `kagami mirrors recover NAME --topics all`, or create a new mirror for a new cluster",
            "recover NAME --topics TOPICS"),
    COMPARE_AGAIN(
            "Run `kagami mirrors recover NAME --topics TOPICS` to compare the logs by their current epochs",
            "recover NAME --topics TOPICS"),
    ACCEPT_EPOCH("Run `kagami mirrors recover NAME --topics TOPICS` to accept it", "recover NAME --topics TOPICS"),
    STOP_REVERSE_MIRROR("Stop the topic in that mirror first", "recover NAME --topics TOPICS"),
    BREAK_LOOP("Stop one of these mirrors first", "recover NAME --topics TOPICS"),
    ALLOW_READ("Add a READ ACL for the mirror's principal", "recover NAME --topics TOPICS"),
    /** The advice depends on the connection fault, and is absent if the reason includes it. */
    CHECK_SOURCE("<{advice}>"),
    CHECK_LOG("See the server log", "recover NAME --topics TOPICS"),
    CHECK_SOURCE_LOG(
            "See the source broker's log; the fetch is retried until it succeeds", "recover NAME --topics TOPICS"),
    QUARANTINE(
            "Move the source's leader to a healthy replica",
            new Destructive(
                    "Otherwise set bad.batch.policy=quarantine", "skips the batch and leaves it only in a file"),
            "recover NAME --topics TOPICS"),
    RAISE_FETCH_LIMIT("Raise mirror.fetch.hard.max.bytes and restart the broker", "recover NAME --topics TOPICS"),
    ACCEPT_GAP(
            "If the source has deleted records by mistake, " + UndoAdvice.FOR_TOPICS.offer(),
            new Destructive(
                    "To continue at the source's log start offset, run `kagami configs alter --entity-type cluster-mirrors"
                            + " --entity-name {mirror} --add-config retention.gap.policy=continue` and then recover the topic",
                    "deletes all records before the gap")),
    DELETE_KEPT_RECORDS(
            "If the source has deleted them by mistake, " + UndoAdvice.FOR_TOPIC.offer(),
            new Destructive(
                    "To continue at the source's log start offset instead, run `kagami mirrors accept {mirror} --topics {topic}`",
                    "deletes them")),
    UNSUPPORTED_SOURCE("A source that changes the boundaries of a producer's batches cannot be mirrored"),
    USE_FROZEN(
            "Reads, a failover and a push work",
            new Destructive(
                    "To make it the standby, run `kagami bucket take-over`",
                    "resumes retention and follows the source's deletions and group offsets")),
    TAKE_OVER(
            "That suits a drill or a push",
            new Destructive(
                    "If applications stay here, run `kagami bucket take-over`", "resumes retention and compaction")),
    FAIL_OVER_WITHOUT_CUT("A failover with --covered-offsets needs no cut"),
    RESTORE_LEADER("Bring its leader back, and repeat the command. A failover with --covered-offsets needs no cut"),
    ABANDON_CUT("To release the others without the guarantee, repeat the failover with --force and --covered-offsets"),
    CHOOSE_FAILOVER("Fail over with --consistent to discard them, or with --covered-offsets to keep them"),
    STORE_MODE("To do without a cut, set the mirror config failover.mode=covered"),
    GIVE_OFFSET_GAP(
            "Give --offset-gap a number that exceeds what a partition of the source can have received, or none"),
    REPEAT_WITH_OFFSET_GAP(
            "Restart the consumers that store their own offsets from the receipt's last mirrored offsets, or earlier"),
    ALLOW_INTERNAL_TOPICS("Allow the mirror's principal READ on __consumer_offsets and __transaction_state"),
    ALLOW_OR_EXCLUDE_GROUPS("Allow it for the mirror's principal, or add them to groups.exclude"),
    REDUCE_CUT("Remove the lag, raise the heap, or add groups to groups.exclude"),
    FIND_HANGING(
            "If one outlasts its timeout, run kafka-transactions.sh find-hanging on the source, and abort it in every partition"),
    UPGRADE_TRANSACTIONS("Restart these producers, or use transaction version 2"),
    UNBLOCK_GROUPS(
            "Add --force to fail over without their offsets",
            new Destructive(
                    "To keep the guarantee, delete the local groups that have the same IDs or fill the offset limit",
                    "loses the offsets of those")),
    INCLUDE_CUT_TOPICS("Fail over all topics together, or give up the cut with --covered-offsets --force"),
    SPEND_CUT("To keep the cut, fail over all topics together. If the command is refused, --force gives up the cut"),
    RESET_LOCAL_STATE(
            "Stop these applications before the failover, and start them afterwards without their local state"),
    STOP_MEMBERS("Stop these applications first"),
    REPLACE_MIRROR("Create a mirror with the address of the source in place of this one"),
    DESCRIBE_FAILED("Run `kagami mirrors describe NAME --failed`; during a retry, use --json instead"),
    CHECK_DISK("Check whether its disk is full or hangs"),
    CHECK_BUCKET("Check the server and the network, or the mount and its free space"),
    MAKE_ROOM_FOR_DOWNLOAD(
            "Add disk space, reassign partitions, or set remote.storage.enable=true on topics that are not compacted"),
    CHECK_BUCKET_RIGHTS(
            "Check bucket.credentials and the rights in docs/reference/buckets.md. If the bucket requires encrypted uploads, set bucket.encryption and bucket.kms.key.id"),
    REDUCE_BUCKET_LOAD("If that persists, raise the server's limits or bucket.interval.ms"),
    CORRECT_BUCKET(
            "Check that it exists, and check bucket.url, bucket.endpoint, bucket.region, bucket.path.style and any bucket.kms.key.id"),
    CHECK_ISR("Check the ISR and min.insync.replicas"),
    CHECK_READINESS("/health/ready names the nodes or disks that it waits for"),
    RECOPY(
            "Check that the source still has all records that you need",
            new Destructive(
                    "Then copy it again with `kagami mirrors recover NAME --topics TOPICS --recopy`",
                    "removes the others")),
    INCLUDE_CONNECT_OFFSETS("In the mirror config topics.exclude, replace __.* by __amazon_msk_canary.*"),
    EXCLUDE_TOPICS("To exclude such topics, set topics.exclude={patterns}"),
    ALLOW_DESCRIBE_CONFIGS("Add an ACL that allows the mirror's principal DESCRIBE_CONFIGS on the topic"),
    ALLOW_DESCRIBE_CLUSTER("Allow the mirror's principal DESCRIBE on the source cluster, or set acls.exclude=*"),
    ALLOW_DESCRIBE_GROUPS(
            "If it has groups, allow the mirror's principal DESCRIBE on them, or their offsets are not synced"),
    ALLOW_GROUP_CONFIGS(
            "Allow the mirror's principal DESCRIBE_CONFIGS on these groups if the source has that right, or set their configs on the destination, above all share.isolation.level"),
    ALLOW_QUOTAS("Allow the mirror's principal DESCRIBE_CONFIGS on the source's cluster"),
    SYNC_QUOTAS("Set them on the destination, or set the mirror config quotas.sync=true"),
    SET_QUOTAS("Set the intended quotas on the destination with kafka-configs.sh"),
    SET_CONFIGS("Set the intended values with `kagami configs alter ...`"),
    SET_AUTHORIZER(
            "Require logins and set authorizer.class.name; the start command prints the lines, and docs/operate/security.md explains them."
                    + " To accept that every client can read the copies, set the mirror config acls.exclude=*"),
    INCLUDE_ACLS("Select them with acls.include and acls.exclude"),
    MAP_PRINCIPALS(
            "Name the logins of its members in the mirror config acls.principal.map; see docs/mirror/sources.md"),
    MAP_DENIED(
            "Map each to its login in the mirror config acls.principal.map, or list it in logins.exclude if it has none;"
                    + " see docs/mirror/sources.md"),
    CREATE_ACLS(
            "IAM policies, role bindings and the source's defaults are not synced, so create the applications' ACLs with `kagami acls add ...`."
                    + " For a topic that only super users need, allow one of them"),
    EXCLUDE_ACLS("Leave them out with acls.exclude"),
    CHECK_SOURCE_DEFAULT("Check that the source also sets allow.everyone.if.no.acl.found"),
    CHECK_SUPER_USERS("Check that they are also the source's"),
    UNLOCK_TOPICS("Repair the sync, or delete each topic's DENY for User:* with `kagami acls remove ...`"),
    CREATE_CREDENTIALS(
            "Import them, create them with `kagami users create ...`, or list them in the mirror's logins.exclude"),
    DELETE_CREDENTIALS(
            "List those that are intended in the mirror's logins.exclude. An import with --prune or the users command revokes the others"),
    CHOOSE_CREDENTIALS(
            "If both clusters have the same passwords, prove that with --as, or list the users in the mirror's logins.exclude",
            new Destructive(
                    "If the other import was a mistake, import this source's users with --replace and their names",
                    "locks out the clients of the other cluster")),
    OFFER_LOGIN(
            "Set listeners, sasl.enabled.mechanisms and ssl.client.auth on every node. If the clients will get other configs, set the mirror's logins.exclude to their names or to .*"),
    ADD_LOGIN(
            "Add their users, mechanism or mapping rules, or name their logins in the mirror's acls.principal.map. If they are unused, list them in the mirror's logins.exclude"),
    GRANT_RIGHTS("Sync or create the ACLs, and compare the mapping rules and super.users of both clusters"),
    TRY_LOGIN("Repeat the check with --as and the application's client file"),
    AWAIT_REPAIR(
            "The repair is automatic. If it waits for a node, start it, reassign the partition without it, or repeat a blocked failover with --force."
                    + " If it waits for the source, start that or fail over"),
    ACKNOWLEDGE_LOSS(
            "Review the loss with `kagami ledger --topics TOPICS --damaged`, and then add --acknowledge. Until then, consumers and pushes stop there"),
    BRING_OBJECT_BACK(
            "`kagami ledger` names the object. Bring it back, for example from its versions, before you add --acknowledge --lost-objects. Otherwise that makes consumers skip those offsets for good"),
    REVIEW_RECOVERY_FILE(
            "Unless another replica or the source had these records, the file is their last copy. Review it, and then move it out of the log directory"),
    FIX_DISK_AND_SCRUB("Check the node's disk and its log, and then run `kagami storage scrub`"),
    FIX_BACKUP(
            "If that persists, the other findings about the backup name the cause. Mirroring continues, but topics that offload fill the disks meanwhile"),
    KEEP_BUCKET_URL(
            "Start the node with that URL. To leave the bucket, first turn offloading off as in docs/operate/tiered-storage.md, and wait for the download and the next point"),
    RESTORE_BUCKET(
            "Check bucket.endpoint or the mount, and bring the objects back from their versions if they are missing"),
    COPY_INHERITED(
            "Pin the recovered point again with `kagami bucket pin {pin} --at POINT --config FILE`."
                    + " Otherwise the risk ends when the cluster has copied the records, which a frozen one does after its take-over"),
    CONFIRM_EMPTIED(
            "Check bucket.endpoint or the mount, and bring the objects back from their versions. If they are gone for good, store a small object named {marker} there, which starts their repair"),
    ALIGN_BUCKET_URL(
            "Give all brokers the same bucket.url. The backup moves when most of them have a new one, and ends when none has any"),
    SHARE_BUCKET("Mount the same directory on all brokers, or give them the same bucket.endpoint"),
    MOUNT_BUCKET(
            "Mount the same directory on all brokers. If its files are gone, set bucket.url to another directory to begin a new backup"),
    SHARE_KEY_FILE("Put the same keys into mirror.secrets.key.file on all nodes, and keep a copy elsewhere"),
    REVIEW_OLD_BACKUP(
            "This cluster no longer expires the points under the old prefix< {prefix}>, so they stay in the bucket"),
    RECOVER_BACKUP(
            "If the directories were lost, keep the clients away, and recover that prefix as in docs/operate/backup.md. The new backup has none of its data"),
    VERIFY_BACKUP("Check who may change the bucket. The command bucket verify tells which points can be recovered"),
    SCRUB_BUCKET("When the bucket works again, run `kagami storage scrub`"),
    REMOVE_PIN("If nobody needs that point, remove the pin with the command bucket pin and its option --off"),
    PROTECT_BUCKET("Check bucket.endpoint, the bucket's lifecycle rules, and who may delete its objects"),
    RUN_SCRUB("Run `kagami storage scrub --status`. If the pass is too slow, raise log.scrub.io.max.bytes.per.second"),
    SCRUB_AGAIN("When the node responds, run `kagami storage scrub< --nodes {node}>`"),
    UPGRADE_NODE("Upgrade the node"),
    READ_LEDGER("Run `kagami ledger< --mirror {mirror}>`"),
    MOVE_PRODUCERS(
            "Move the remaining producers to the destination, and save their records with `kagami mirrors salvage NAME --topics all`"),
    SALVAGE_TAIL(
            "Unless this is a drill, stop the source's producers and save the records with `kagami mirrors salvage NAME --topics all`, which changes no topic"),
    SKIP_SCHEMA_IDS("Before you start the registry here, run `kagami topics skip-schema-ids --topic {name}`"),
    SALVAGE_SCHEMAS_FIRST(
            "Before you append any topic, run `kagami mirrors salvage NAME --topics {topic}` and the command that it prints, which compares the schema IDs"),
    REPEAT_SALVAGE("Repeat the command when that is resolved; it continues where it has stopped"),
    CHOOSE_LATER_TOPICS(
            "To select every later topic, but none that the mirror lacks today, run `kagami mirrors start NAME --topics {pattern}< --exclude {others}>`;"
                    + " see docs/mirror/manage.md. To keep to the present ones, set the mirror config topics.started to an empty value"),
    RESTORE_OR_EXCLUDE(
            "After an outage or a migration, move the source's producers and save their records with `kagami mirrors salvage NAME --topics TOPICS`; topics.exclude ends this report",
            new Destructive(
                    "After a drill, run `kagami mirrors restore NAME --topics TOPICS`",
                    "truncates what was written since the failover")),
    CHOOSE_WRITER(
            "Find out which cluster its applications use",
            new Destructive(
                    "Then restore it on the source after a drill, or start it by name on the destination if they have moved",
                    "truncates that cluster's own records")),
    CHECK_UPSTREAM("Run `kagami mirrors check ...` on each upstream mirror, and drain a chain from its origin onwards"),
    FINISH_GROUP_UPGRADE(
            "Finish any upgrade, resume paused topics and wait for a sync before these applications move. After a failover, set the offsets of a share group before it starts"),
    COPY_ACKNOWLEDGEMENTS(
            "Where a group has acknowledged nothing yet, set its start offset on the other cluster. Other groups need CLUSTER_ACTION there, and groups.share.acknowledgements must not be false"),
    ALLOW_CLUSTER_ACTION("Grant it there, or set groups.share.acknowledgements=false"),
    WRITE_DEAD_LETTERS(
            "Let these applications write their failed records to a topic themselves, and then turn off their dead-letter queue on the source"),
    SET_GROUP_CONFIGS(
            "Set them on the target before these applications start there, or allow the mirror's principal DESCRIBE_CONFIGS and ALTER_CONFIGS on the groups"),
    EXCLUDE_OR_DELETE_GROUP(
            "Add it to groups.exclude",
            new Destructive("Otherwise delete the group on the destination", "loses its offsets there")),
    FREE_GROUP_IDS(
            "Enable share groups on the target, or add the groups to groups.exclude",
            new Destructive("Otherwise delete those groups on the target", "loses their offsets")),
    RAISE_REPLICATION("Raise {config} on every node"),
    RESTORE_REPLICAS("{steps}"),
    FREE_DISKS("Free the full disks"),
    ADD_REPLICAS("Add replicas with kafka-reassign-partitions.sh, and raise default.replication.factor for new topics"),
    RESUME("Run `kagami mirrors resume NAME --topics TOPICS`"),
    FORCE("Use --force to fail over anyway"),
    WRITE_LOCAL_TOPIC(
            "Applications write to the local topic, whose name has no prefix, and need no failover. To end the mirroring for good, add --force"),
    REPEAT("Repeat the command if it should still apply"),
    DRAIN_AGAIN(
            "Stop the producers that connect to the source or fix the cause, then drain again, if necessary with a longer --timeout"),
    RESUME_OR_STOP("Resume it first, or run `kagami mirrors failover NAME --topics TOPICS`, which does not wait"),
    RECOVER_OR_STOP("Recover it first, or run `kagami mirrors failover NAME --topics TOPICS`, which does not wait"),
    RECOPY_TOPIC(
            "Mirroring continues",
            new Destructive(
                    "To copy it again, run `kagami mirrors recover {mirror} --topics {topic} --recopy`",
                    "removes any record that the source no longer has")),
    RECOPY_OR_ACKNOWLEDGE(
            "Review `kagami ledger --mirror {mirror} --topics {topic}`, then accept the entries with --acknowledge",
            new Destructive(
                    "Or run `kagami mirrors recover {mirror} --topics {topic} --recopy`",
                    "removes any record that the source no longer has")),
    RESTORE_INSTEAD(
            "Keep them if they are intended",
            new Destructive(
                    "To reset them, run `kagami mirrors restore NAME --topics TOPICS` instead of a start, while the topic is stopped",
                    "also truncates what was written since the failover")),
    NAME_TO_RESTORE(
            "If their applications have moved here, keep them or push them",
            new Destructive("Otherwise restore them by name", "truncates all that was written since the failover")),
    NAME_TO_RECOVER(
            "`kagami mirrors kept NAME` lists them, with the command that brings them back",
            new Destructive("Otherwise repeat the command with the topic's name", "can remove their only copy")),
    STOP_CONSUMERS("Stop them and wait for their session timeout, add them to groups.exclude, or use --force"),
    AWAIT_RESTORE(
            "It continues while the topic is mirrored: repeat the restore to wait for it, or fail over with --force"),
    USE_PREFIX(
            "To have both, copy the source's topic with a mirror whose topics.prefix gives it a free name; see docs/mirror/prefixes.md"),
    EXCLUDE_SECOND_COPY("Use that topic, and add the source's name< {sourceName}> to topics.exclude"),
    EXCLUDE_COPIES("Add them to topics.exclude. If one is no copy, start it by its name with the prefix"),
    PRODUCE_AGAIN(
            "To refill a topic of the source, consume its records here and produce them there; see docs/mirror/prefixes.md"),
    PROTECT_PREFIX(
            "Unless that is intended, use an authorizer, and allow their readers with a PREFIXED ACL< for {prefix}>"),
    DELETE_TOPIC(
            "If the topics are unrelated, copy the source's with a mirror that has topics.prefix. If the source topic was recreated by mistake, fail back as in docs/mirror/failback.md",
            new Destructive(
                    "To mirror the source topic instead, first delete the destination topic with the topics delete command",
                    "loses all its records and group offsets")),
    RESTORE_PUSH_LEADER(
            "If the leader has changed, move the leadership back and recover the topic",
            new Destructive(
                    "Otherwise push it with --recreate",
                    "deletes the target's topic and leaves its own records only in kept ranges")),
    GRANT_WRITE("Add that ACL on the source"),
    REPAIR_OR_STOP(
            "Fix the cause, such as a node that is down. Only if the source is lost, run `kagami mirrors failover NAME --topics TOPICS`"),
    AWAIT_VOTER(
            "A running controller becomes a voter by itself; stop no other voter until then."
                    + " If this persists, check that the node runs with the controller role, and that all voters run this release"),
    START_VOTER("If the node is stopped, start it, with an empty metadata directory if its disk is lost."
            + " If it runs, check its metadata disk and its controller listener"),
    ADD_VOTERS("Add nodes until three have the controller role, and run `kagami cluster grow`"),
    CHECK_HUNG_DISK(
            "Check the disk, its mount and the kernel log; the node resumes when the call returns. Otherwise kill the node, and repair or replace the disk"),
    CHECK_COORDINATORS(
            "Check the network between the brokers, the ISR of __consumer_offsets and coordinator.state.max.bytes"),
    REVIEW_RETENTION(
            "If that is a mistake, correct the broker's config. Otherwise give all brokers that value; it applies at the latest when they have run with it for a day"),
    CHECK_NODE("Check again when the node responds and runs the same release"),
    RENEW_CERTIFICATE("Renew it, or take it out of the store if nothing uses it"),
    INSTALL_CERTIFICATE("Install a certificate that is valid now in the listener's key store"),
    CHECK_CERTIFICATE_CLOCK("Correct the node's clock, or install a certificate that is valid now"),
    CORRECT_CERTIFICATE_FILES("Correct the files before the node restarts"),
    NAME_ADVERTISED_HOST(
            "Add that host to the certificate's subject alternative names, or correct advertised.listeners"),
    STOP_USER_IMPORT("Stop any scheduled import before you revoke logins on the source"),
    UNDO_USER_IMPORT(
            "If that was meant only for the source, stop the scheduled import. To undo it, import an earlier export with --force, or set the previous passwords with `kagami users create ...`"),
    COMPLETE_CA_CHANGE(
            "Give those nodes the new CA and their certificates from it, or put this node's previous files back. Until then, do not restart this node"),
    FREE_COORDINATOR(
            "Raise the heap or coordinator.state.max.bytes",
            new Destructive("Otherwise delete unused groups and add them to groups.exclude", "loses their offsets")),
    RAISE_HEAP("Raise -Xmx in KAGAMI_HEAP_OPTS, or reassign replicas to other brokers"),
    FIT_HEAP("Raise -Xmx in KAGAMI_HEAP_OPTS, or lower coordinator.state.max.bytes or log.cleaner.dedupe.buffer.size"),
    FEWER_PRODUCERS("Reuse producers, lower producer.id.expiration.ms, or raise the heap"),
    FEWER_IDS(
            "Reuse group and transactional IDs, or lower transactional.id.expiration.ms",
            new Destructive("Otherwise delete unused groups and add them to groups.exclude", "loses their offsets")),
    RAISE_FILES("Raise ulimit -n"),
    RAISE_CONNECTIONS("Raise max.connections"),
    FORWARD_LATER_TOPICS("Run `kagami mirrors forward ...` for those that moved applications write to"),
    MOVE_BACK("Restart them with the source as bootstrap.servers"),
    MOVE_AT_DRAIN(
            "Keep transactional producers on the source, stop them for the drain, and then start them on this cluster"),
    MOVE_DIRECT_WRITERS(
            "Restart them with this cluster as bootstrap.servers. A drain waits for 30 s after their last write"),
    MOVE_APPLICATIONS("Restart them with this cluster as bootstrap.servers"),
    END_FORWARDING(
            "Move its producers back to the source, then run `kagami mirrors forward NAME --topics TOPICS --off`",
            "forward NAME --topics TOPICS --off"),
    PROTECT_TARGET(
            "Give the target an authorizer with the same DENYs, and allow the mirror DESCRIBE on its cluster; or set the mirror config acls.exclude=* if the topic may be open there"),
    EXCLUDE_OTHER_TOPIC(
            "Leave it out with --exclude",
            new Destructive(
                    "If the target's topic is obsolete, push this one by its name with --recreate",
                    "deletes the target's topic and leaves its own records only in kept ranges")),
    RECREATE_TARGET(
            "Check that this cluster has the copy to keep, and stop the writers on the target",
            new Destructive(
                    "Then run `kagami mirrors push NAME --topics TOPICS --recreate`",
                    "deletes the target's topic and leaves its own records only in kept ranges"),
            "push NAME --topics TOPICS --recreate"),
    REPAIR_CLEANER(
            "Get the target's brokers and their log cleaners running, and the push tries again by itself",
            new Destructive(
                    "To use markers instead, end the push with --off, and run `kagami mirrors push NAME --topics TOPICS --recreate` while the cleaner is off",
                    "deletes the target's topic")),
    ALLOW_ON_TARGET("Add these ACLs on the target", "recover NAME --topics TOPICS"),
    START_BROKERS(
            "Start the missing brokers. To accept fewer replicas, lower the config mirror.source.replication.factor of Kagami's topic with `kagami configs alter ...`"),
    ALLOW_TARGET_CONFIGS(
            "Allow that in the target's policy, or give the topic a value that the target accepts. If only the policy for new topics refuses it, create the topic on the target first"),
    TIER_TARGET(
            "Turn tiered storage on for the target's brokers. If their disks can hold the whole topic, create it there instead, with remote.storage.enable=false if the target knows that config"),
    ALLOW_SWEEP(
            "Remove that cause on the target. If the records are too young, wait. To have the markers instead, add --accept-markers"),
    ALLOW_MARKERS(
            "Allow ALTER (before Kafka 3.8, CLUSTER_ACTION) on the target's cluster. If its service does not offer that, the topic cannot have its offsets there",
            "recover NAME --topics TOPICS"),
    STOP_READERS("Stop all such consumers, and confirm that at the prompt or with --consumers-stopped"),
    STOP_WRITERS("Stop them, and let their transactions end"),
    PUSH_AGAIN(
            "Run `kagami mirrors recover NAME --topics TOPICS` to push those offsets again",
            "recover NAME --topics TOPICS"),
    DESCRIBE_PUSHES("Run `kagami mirrors describe NAME` to list the pushed topics"),
    END_PUSH("Hand it over, or run `kagami mirrors push {mirror} --topics TOPICS --off` to end the push"),
    DRAIN_RELAYED(
            "Stop its applications, run `kagami mirrors drain {mirror} --topics TOPICS`, and then repeat the handover"),
    RELAY_LATER_TOPICS("To relay them too, run `kagami mirrors push NAME --topics TOPICS`"),
    DELETE_TRIAL_COMMITS(
            "Stop those consumers on the target",
            new Destructive("Then repeat the handover with --force", "replaces their offsets there with the source's")),
    RELAY_ANEW(
            "Check that the source still has all records that you need",
            new Destructive(
                    "Then end the push, recopy the topic, and push it again with --recreate",
                    "deletes the target's copy")),
    HAND_OVER_AGAIN("Fix the cause, then repeat the handover, if necessary with a longer --timeout"),
    TAKE_BACK(
            "Run `kagami mirrors failover NAME --topics TOPICS --force`, which restores them here, and then push the topic again",
            new Destructive(
                    "To accept the loss after that failover, run `kagami mirrors restore NAME --topics TOPICS`",
                    "leaves them only in kept ranges, or nowhere with salvage=false"),
            "failover NAME --topics TOPICS --force"),
    CANCEL_HANDOVER(
            "Wait for it, or run `kagami mirrors pause NAME --topics TOPICS` to cancel it."
                    + " If the target is lost and the operation has ended, `kagami mirrors push NAME --topics TOPICS --off --force` ends the push"),
    AWAIT_HANDOVER(
            "Repeat the handover with the names of its topics to wait for it. If the target is lost, `kagami mirrors push NAME --topics TOPICS --off --force` makes the topic writable again"),
    REVIEW_KEPT("Review it with `kagami mirrors kept NAME`"),
    UNDO_TO_POINT(
            "To undo what it has mirrored, such as bad records, a group reset or a purge, add --to with a time before the mistake"),
    LEND_RIGHTS(
            "Add --source-config with the client file of a principal that has these rights, or grant them to the one in use"),
    UNDO_AGAIN("Fix the cause. Then repeat the undo without --to, which continues where it has ended"),
    AWAIT_UNDO(
            "Keep the applications stopped. A running undo starts over by itself; repeat one that has ended, without --to"),
    SELECT_SHARING_TOPICS("Add them to --topics, or add --force if their transactions may become partial"),
    RECOVER_POINT("If you have a backup, return the topic from it as in docs/operate/backup.md"),
    FAIL_BACK("To return it to Kafka, see docs/mirror/failback.md"),
    UNDO_WITHOUT_FILE("If the kept records are lost, add --to with a time before the deletion"),
    CHECK_UNDO_NAME(
            "Check the name. If Kagami has deleted its copy, return the topic from the backup as in docs/operate/backup.md"),
    UNDO_EARLIER(
            "If that undo was right, nothing is left to do. Otherwise give an earlier time, or add --force to bring those records back"),
    PRODUCE_KEYS_AGAIN(
            "Save the new topic's records with a consumer, and produce them again later with the application's partitioner",
            new Destructive(
                    "To undo the recreation, delete that topic, and run the accept command with --cause DELETED",
                    "deletes the new topic's records")),
    REVIEW_OR_FORCE_TAIL(
            "Salvage it without --append, and review the kept records",
            new Destructive("To append it anyway, add --force", "replaces newer values with older ones")),
    CHOOSE_TRANSACTIONS(
            "Add --transactions=skip if they were computed from other topics, or --transactions=append if their producer will not send them again"),
    ADD_DISK_SPACE("Add disk space, mirror fewer topics, or set a later start position");

    /**
     * A step that removes records or group offsets. It is always printed after the harmless advice, and with its loss.
     *
     * @param loss continues the step's sentence after "which"
     */
    private record Destructive(String step, String loss) {}

    private final String harmless;
    private final String template;
    private final String subcommand;

    Remedy(String harmless) {
        this(harmless, null, null);
    }

    Remedy(String harmless, String subcommand) {
        this(harmless, null, subcommand);
    }

    Remedy(String harmless, Destructive last) {
        this(harmless, last, null);
    }

    Remedy(String harmless, Destructive last, String subcommand) {
        this.harmless = harmless;
        this.template = last == null ? harmless : harmless + ". " + last.step() + ", which " + last.loss();
        this.subcommand = subcommand;
    }

    /** The beginning of the template, up to its destructive step. */
    String harmless() {
        return harmless;
    }

    String template() {
        return template;
    }

    public String text(Map<String, String> values) {
        return text(values, CommandContext.NONE);
    }

    String text(Map<String, String> values, CommandContext context) {
        return Template.fill(template, values, context);
    }

    /** The command for a topic with a failed partition; empty if there is none. */
    public String command(String mirror, String topic) {
        return command(CommandContext.NONE.withMirror(mirror).withTopic(topic));
    }

    /** The command for the topics of the context; empty if there is none, or if the context cannot complete it. */
    public String command(CommandContext context) {
        return Optional.ofNullable(subcommand)
                .flatMap(words -> CommandText.fill("kagami mirrors " + words, Map.of(), context))
                .map(SuggestedCommand::line)
                .orElse("");
    }
}

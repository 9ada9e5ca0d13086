package io.kagami.sim.bucket;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.fault.DiskAudit;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Adds tiered storage to any swarm, whose own invariants then show that it changes nothing for applications. An operator turns it on for each topic,
 * and now and then off again.
 */
final class Offloading {
    private static final int STEP_MS_MAX = 600;
    private static final int FAULTS_MS = 30_000;

    final SimBucket bucket;
    final BucketMix mix;

    private final World world;
    private final RandomGenerator random;
    private final OffloadAudit audit;
    private final Consumer<OffloadFact> facts;
    private final boolean toggles;
    private Applications operator;
    private boolean ending;
    private boolean ended;

    /** Must be created before the nodes. */
    Offloading(World world, Consumer<OffloadFact> facts) {
        this.world = world;
        this.facts = facts;
        this.random = world.scheduler().newRandom();
        this.bucket = new SimBucket(world);
        this.mix = BucketMix.draw(random, true);
        this.audit = new OffloadAudit(bucket, facts);
        this.toggles = random.nextBoolean();
        Map<String, String> settings = new TreeMap<>(SimBucket.settings(mix.intervalMs(), mix.historyMs()));
        settings.put("remote.log.storage.system.enable", "true");
        settings.put("remote.log.reader.threads", random.nextBoolean() ? "1" : "10");
        settings.put("bucket.cache.bytes", random.nextBoolean() ? "4096" : "-1");
        settings.put("log.local.retention.ms", random.nextBoolean() ? "300" : "2000");
        settings.put("log.retention.check.interval.ms", "1000");
        world.addDefaults(settings);
        List<Threshold> lowered = Stream.of(
                        Threshold.DOWNLOAD_BYTES_MAX, Threshold.SMALL_BYTES, Threshold.SMALL_LOGS_BYTES)
                .filter(each -> random.nextBoolean())
                .toList();
        lowered.forEach(threshold -> world.scheduler().hooks().lower(threshold, 0));
        world.describe(mix + " " + settings + " " + lowered);
        world.scheduler().hooks().lower(Threshold.OBJECT_BYTES_MAX, mix.objectBytes());
        world.scheduler().after(STEP_MS_MAX, this::operate);
    }

    /** For a swarm without {@link Backups}. Does not wait. */
    void startFaults() {
        BucketFaults faults = new BucketFaults(bucket);
        world.scheduler().after(BucketFaults.FAULT_MS_MAX, () -> {
            while (world.scheduler().nowMs() < FAULTS_MS && !mix.results().isEmpty()) {
                faults.disturb(mix.results(), () -> world.sleep(random.nextInt(BucketFaults.FAULT_MS_MAX)));
                world.sleep(random.nextInt(FAULTS_MS / 2));
            }
        });
    }

    private void operate() {
        operator = new Applications(world);
        new HistoryReader(world, facts).start();
        while (!ending) {
            try {
                topics().forEach(this::step);
            } catch (RequestFailed e) {
                world.note("EVENT", "a request failed: " + e.getMessage());
            }
            world.sleep(random.nextInt(STEP_MS_MAX));
        }
        ended = true;
    }

    private List<TopicImage> topics() {
        ClusterImage image = world.image();
        return image == null
                ? List.of()
                : image.topics().values().stream()
                        .filter(topic -> !OwnTopics.contains(topic.name()) && !Contents.isCompacted(topic))
                        .toList();
    }

    private void step(TopicImage topic) {
        String enabled = topic.configs().get(OffloadWorld.ENABLE);
        if (enabled == null || (enabled.equals("false") && random.nextInt(10) == 0)) {
            setEnabled(topic, true);
        } else if (toggles && random.nextInt(50) == 0) {
            setEnabled(topic, false);
        }
    }

    private void setEnabled(TopicImage topic, boolean enabled) {
        world.note("EVENT", topic.name() + " gets " + OffloadWorld.ENABLE + "=" + enabled);
        operator.alterConfig(ConfigResource.Type.TOPIC, topic.name(), OffloadWorld.ENABLE, Boolean.toString(enabled));
    }

    /** The swarm's faults must have ended. In half of the seeds, all records must then return to the disks. */
    void finish() {
        ending = true;
        world.await(Faults.RECOVERY_MS, () -> ended, () -> "The operator does not stop");
        if (random.nextBoolean()) {
            topics().forEach(topic -> setEnabled(topic, false));
            world.await(
                    Faults.RECOVERY_MS,
                    () -> audit.offloaded().isEmpty(),
                    () -> "The download leaves " + audit.offloaded());
            new DiskAudit(world).requireEqualReplicas();
        }
        if (!PointAudit.keptObjects(bucket).isEmpty()) {
            facts.accept(OffloadFact.KEPT_RECORDS);
        }
    }
}

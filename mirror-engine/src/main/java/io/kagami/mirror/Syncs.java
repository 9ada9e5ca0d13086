package io.kagami.mirror;

import io.kagami.protocol.MirrorMessages.MirrorSync;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** What a mirror takes over beside the data: committed offsets and topic configs, each in its own time. Loop only. */
final class Syncs {
    private final SyncTimer groups;
    private final SyncTimer configs;
    private final ConfigSync configSync;

    Syncs(MirrorContext mirror, SourceCluster source, Supplier<Collection<MirrorPart>> parts) {
        this.configSync = new ConfigSync(mirror, source, this::syncConfigs);
        this.configs = new SyncTimer(
                mirror, MirrorMeters.CONFIGS, () -> mirror.options().refreshIntervalMs(), configSync::round);
        GroupSync groupSync = new GroupSync(mirror, source, parts);
        this.groups = new SyncTimer(mirror, MirrorMeters.GROUPS, () -> groupsEveryMs(mirror), groupSync::round);
    }

    private static long groupsEveryMs(MirrorContext mirror) {
        int own = mirror.config().syncs().groupsEveryMs();
        return own > 0 ? own : mirror.options().refreshIntervalMs();
    }

    ConfigSync configSync() {
        return configSync;
    }

    private void syncConfigs() {
        configs.now(() -> {});
    }

    /** Intervals or selections may be others now. */
    void configured() {
        if (configSync.defaultsChanged()) {
            syncConfigs();
        }
        configs.soon();
        groups.soon();
    }

    void begin() {
        configs.begin();
        groups.begin();
    }

    /** A partition began to mirror: its offsets need not wait for the next interval. */
    void mirroring() {
        groups.soon();
        configs.soon();
    }

    /** An operator accepts what is held for these topics. */
    void acceptConfigs(Collection<String> topics) {
        configSync.accept(topics);
        configs.now(() -> {});
    }

    /** One whole round of each; {@code done} gets what they could not do for these topics. */
    void now(Collection<String> topics, Consumer<List<String>> done) {
        configs.now(() -> groups.now(() -> done.accept(problems(topics))));
    }

    /** What the last rounds could not do for these topics. */
    List<String> problems(Collection<String> topics) {
        List<String> problems = new ArrayList<>();
        configSync.problems(topics).forEach(text -> problems.add("configs: " + text));
        if (groups.error() != null) {
            problems.add("groups: " + groups.error());
        }
        return problems;
    }

    /** What applications would find different on the destination for this topic. It stays valid after the topic has stopped, for the receipt. */
    List<String> differences(String topic) {
        return configSync.differences(topic);
    }

    /** Since the last sync of groups that could do all, in ms; -1 when there was none. */
    long groupsAgeMs() {
        return groups.report().lastSuccessAgoMs();
    }

    /** Settings of the source that wait for an operator. */
    List<String> held() {
        return configs.report().state().equals(ConfigSync.HELD)
                ? configs.report().notes()
                : List.of();
    }

    List<MirrorSync> report() {
        return List.of(groups.report(), configs.report());
    }

    void close() {
        groups.close();
        configs.close();
    }
}

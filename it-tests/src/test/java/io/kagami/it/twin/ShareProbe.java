package io.kagami.it.twin;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.twin.Recipe.Trait;
import io.kagami.it.twin.Verdict.Kind;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;

/**
 * What each share group gets, and how many records at once. A share consumer cannot look without consuming, so on the original a second group with
 * the same offsets stands in.
 */
final class ShareProbe implements Probe {
    private final Map<TopicPartition, ShareReader.Deliveries> expected = new ConcurrentHashMap<>();

    ShareProbe(Survey original) {
        Site site = original.site();
        Parallel.each(Recipe.with(Trait.SHARE_GROUP, original.recipes()), recipe -> {
            String group = "stand-in-" + recipe.number();
            Users.addShareGroup(site, group, Users.positions(site, recipe));
            expected.putAll(ShareReader.readToEnd(original, recipe, group));
            Eventually.succeeds(
                    Site.PATIENCE,
                    () -> Fill.get(
                            site.admin().deleteShareGroups(List.of(group)).all()));
        });
    }

    @Override
    public void judge(Survey twin, Verdict verdict) {
        Parallel.each(Recipe.with(Trait.SHARE_GROUP, twin.recipes()), recipe -> ShareReader.readToEnd(
                        twin, recipe, recipe.shareGroup())
                .forEach((partition, actual) -> {
                    ShareReader.Deliveries original = expected.get(partition);
                    if (!actual.offsets().equals(original.offsets())) {
                        verdict.differs(Kind.SHARE_GROUP, partition, actual + " instead of " + original);
                    }
                    // A broker adds whole batches until a poll is full, and the partitions of a poll vary.
                    if (actual.largestPoll() >= original.largestPoll() + ShareReader.POLL_RECORDS) {
                        verdict.differs(
                                Kind.SHARE_POLL,
                                partition,
                                actual.largestPoll() + " records in a poll instead of " + original.largestPoll());
                    }
                }));
    }
}

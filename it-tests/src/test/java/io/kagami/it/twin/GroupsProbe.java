package io.kagami.it.twin;

import io.kagami.it.support.Fill;
import io.kagami.it.twin.Recipe.Trait;
import io.kagami.it.twin.Verdict.Kind;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** What each consumer group has committed, and what its next consumer gets. That consumer commits nothing. */
final class GroupsProbe implements Probe {
    private record Answer(String committed, NavigableMap<Long, Log.Entry> records) {}

    private final Map<TopicPartition, Answer> expected;

    GroupsProbe(Survey original) {
        expected = ask(original);
    }

    @Override
    public void judge(Survey twin, Verdict verdict) {
        ask(twin).forEach((partition, answer) -> {
            verdict.compare(Kind.GROUP, partition, expected.get(partition).committed(), answer.committed());
            RecordsProbe.difference(expected.get(partition).records(), answer.records())
                    .ifPresent(text -> verdict.differs(Kind.GROUP, partition, text));
        });
    }

    private static Map<TopicPartition, Answer> ask(Survey survey) {
        Map<TopicPartition, Answer> answers = new ConcurrentHashMap<>();
        Parallel.each(Recipe.with(Trait.CONSUMER_GROUP, survey.recipes()), recipe -> {
            Map<TopicPartition, OffsetAndMetadata> committed = Fill.get(survey.site()
                    .admin()
                    .listConsumerGroupOffsets(recipe.consumerGroup())
                    .partitionsToOffsetAndMetadata());
            Map<TopicPartition, Long> ends = recipe.topicPartitions().stream()
                    .collect(Collectors.toMap(
                            partition -> partition,
                            partition -> survey.logs().get(partition).end()));
            Log.consume(survey.site(), Map.of("group.id", recipe.consumerGroup()), ends)
                    .forEach((partition, records) ->
                            answers.put(partition, new Answer(text(committed.get(partition)), records)));
        });
        return answers;
    }

    private static String text(OffsetAndMetadata committed) {
        return committed == null ? "no offset" : "offset " + committed.offset() + " (" + committed.metadata() + ")";
    }
}

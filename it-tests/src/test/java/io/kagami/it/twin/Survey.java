package io.kagami.it.twin;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Topics on one site, with their logs at one time. */
record Survey(Site site, List<Recipe> recipes, Map<TopicPartition, Log> logs) {
    static Survey of(Site site, List<Recipe> recipes) {
        return new Survey(site, recipes, Log.read(site, Recipe.partitionsOf(recipes)));
    }

    Stream<Log> logs(Recipe recipe) {
        return recipe.topicPartitions().stream().map(logs::get);
    }

    List<String> names() {
        return Recipe.names(recipes);
    }
}

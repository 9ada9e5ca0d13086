package io.kagami.protocol.use;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StreamsTopicsTest {
    @ParameterizedTest
    @CsvSource({
        "shop-KSTREAM-AGGREGATE-STATE-STORE-0000000022-repartition, true",
        "shop-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic, true",
        "shop-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic, true",
        "shop-by-customer-subscription-registration-topic, true",
        "shop-by-customer-subscription-response-topic, true",
        "shop-KTABLE-FK-JOIN-SUBSCRIPTION-STATE-STORE-0000000010-changelog, false",
        "shop-orders-topic, false",
        "shop-repartition-requests, false",
        "shopping-by-key-repartition, false"
    })
    void anApplicationPurgesOnlyItsRepartitionTopics(String topic, boolean purged) {
        assertThat(StreamsTopics.isRepartitionOf("shop", topic)).isEqualTo(purged);
    }
}

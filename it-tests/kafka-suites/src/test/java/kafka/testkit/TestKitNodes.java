package kafka.testkit;

/** Takes the place of the class of Kafka 3.9, for {@link KafkaClusterTestKit}. */
public record TestKitNodes(int brokers) {
    /** The first broker is always the only controller. */
    public static final class Builder {
        private int brokers;

        public Builder setCombined(boolean combined) {
            return this;
        }

        public Builder setNumControllerNodes(int count) {
            return this;
        }

        public Builder setNumBrokerNodes(int count) {
            brokers = count;
            return this;
        }

        public TestKitNodes build() {
            return new TestKitNodes(brokers);
        }
    }
}

package io.kagami.suites.standin;

/** The release of the tests in this JVM. The stand-ins are compiled against the latest, so they must not reach its new classes in an earlier one. */
final class Release {
    /** The earlier one still has ZooKeeper. */
    static final boolean IS_LATEST = Release.class.getResource("/kafka/zk/KafkaZkClient.class") == null;

    private Release() {}
}

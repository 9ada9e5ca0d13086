package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.security.ScramCredentials;
import io.kagami.protocol.security.SourceUsers;
import io.kagami.sim.fault.Health;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Changes and imports the source's users in every third seed, and checks {@link Invariant#IMPORTED_USERS}. */
final class UserEvents {
    private static final String SOURCE = "users";
    private static final int USERS = 6;

    /** The CLI's. Nothing else ends a request to a node that has lost power. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final LifecycleWorld world;
    private final boolean enabled;
    /** Not derived from the world's, whose other choices would shift. */
    private final SplittableRandom random;

    private final Map<String, Map<String, String>> users = new TreeMap<>();
    private CompletableFuture<Boolean> running = CompletableFuture.completedFuture(true);
    private int generation;
    private int acknowledged;

    UserEvents(LifecycleWorld world, long seed) {
        this.world = world;
        this.enabled = seed % 3 == 0;
        this.random = new SplittableRandom(seed);
    }

    void step() {
        if (enabled && running.isDone() && random.nextInt(3) == 0) {
            running.join();
            world.simulated.nodes().stream()
                    .filter(node -> node.ready() && generationOn(node) >= acknowledged)
                    .forEach(this::check);
            change();
            running = world.mirror.operator.async(() -> world.attempt(this::send));
        }
    }

    /** The faults must have ended. */
    void finish() {
        if (!enabled) {
            return;
        }
        world.mirror.await("the import", LifecycleWorld.PATIENCE_MS, running::isDone);
        running.join();
        checkAll();
        if (world.isUpgraded()) {
            change();
            send();
            world.require(
                    acknowledged == generation, Invariant.IMPORTED_USERS, () -> "A healthy cluster refuses an import");
            checkAll();
            world.outcomes.accept(Outcome.USER_IMPORT);
        }
    }

    private void change() {
        generation++;
        users.remove("u" + random.nextInt(USERS));
        String credential = ScramCredentials.fromKeys(new byte[] {(byte) generation}, new byte[32], new byte[32], 4096);
        random.ints(2, 0, USERS).forEach(user -> users.put("u" + user, Map.of("SCRAM-SHA-256", credential)));
    }

    private void send() {
        SourceUsers input =
                new SourceUsers(SOURCE, generation, generation, SourceUsers.Extent.ALL, SourceUsers.listOf(users));
        ImportUsersResponse response = world.mirror.operator.send(
                PrivateApi.IMPORT_USERS,
                new ImportUsersRequest(input, List.of(), true, false, false, false),
                ImportUsersResponse.class,
                TIMEOUT);
        if (response.errorCode() == 0) {
            acknowledged = generation;
        }
    }

    private void checkAll() {
        Health.awaitRecovery(world.simulated);
        world.simulated.nodes().forEach(this::check);
    }

    /** An import without a response may have followed the acknowledged one. */
    private void check(Node node) {
        long held = generationOn(node);
        Map<String, Map<String, String>> credentials = security(node).credentials();
        world.require(
                held >= acknowledged && (held < generation || credentials.equals(users)),
                Invariant.IMPORTED_USERS,
                () -> node + " has " + credentials + " of import " + held + ", but import " + acknowledged
                        + " was acknowledged, and the source has " + users);
    }

    private static long generationOn(Node node) {
        return security(node).imports().source(SOURCE).asOfMs();
    }

    private static SecurityState security(Node node) {
        return node.cluster().image().security();
    }
}

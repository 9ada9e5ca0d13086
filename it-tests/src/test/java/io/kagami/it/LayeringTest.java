package io.kagami.it;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.kagami.it.support.Checkout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Who may import whom: the module graph, pure cores, and the one place for each foreign library. */
class LayeringTest {
    private static final JavaClasses MAIN = new ClassFileImporter()
            .importPaths(Checkout.MODULES.stream().map(Checkout::classes).toList());

    /** Root package of a module and the root packages it may use beside its own. */
    private static final Map<String, Set<String>> EDGES = Map.of(
            "io.kagami.raft", Set.of(),
            "io.kagami.log", Set.of(),
            "io.kagami.protocol", Set.of(),
            "io.kagami.mirror", Set.of("io.kagami.protocol", "io.kagami.log"),
            "io.kagami.broker", Set.of("io.kagami.protocol", "io.kagami.log", "io.kagami.raft", "io.kagami.mirror"),
            "io.kagami.cli", Set.of("io.kagami.protocol"));

    private static final String ENGINE = "io.kagami.mirror";

    /** The engine's packages from top to bottom, each with its subpackages. The empty name is the root. Imports only go down. */
    private static final List<String> ENGINE_LAYERS = List.of(
            "move",
            "runtime",
            "inspect",
            "kept",
            "undo",
            "push",
            "failover",
            "cut",
            "forward",
            "copy",
            "operation",
            "sync",
            "source",
            "peer",
            "status",
            "config.admission",
            "",
            "meters",
            "config",
            "loop",
            "credentials",
            "ports",
            "core");

    /** What runs once per mirror. */
    private static final String COORDINATOR_PARTS = ENGINE
            + "[.](.*[.]coordinator|inspect|failover[.](stop|restore|tail)|copy[.](start|lag)|operation|sync)([.].*)?";

    /** What runs on the leader of each partition. */
    private static final String LEADER_PARTS = ENGINE + "[.](.*[.]leader|copy[.](align|fetch))";

    /** Value types of a module's root that contain those of a subpackage. */
    private static final Set<String> IN_CYCLES = Set.of(
            "io.kagami.log.DamagedRange",
            "io.kagami.log.Removals",
            "io.kagami.protocol.ForwardedTopic",
            "io.kagami.protocol.MirrorMessages");

    private static final String BROKER = "io.kagami.broker";

    /** The broker's packages from top to bottom, each with its subpackages. The empty name is the root. Imports only go down. */
    private static final List<String> BROKER_LAYERS = List.of(
            "",
            "server",
            "tools",
            "monitoring",
            "admin",
            "mirror",
            "security",
            "bucket",
            "storage",
            "transaction",
            "group",
            "partition",
            "network",
            "config",
            "core",
            "metadata",
            "node");

    private static final String RECORDS = "org.apache.kafka.common.record.internal..";

    /** Implements a port to the machine, or belongs to a part that the simulation does not run. */
    private static final String OUTSIDE_THE_SIMULATION = String.join(
            "|",
            "io.kagami.protocol.platform.(SystemPlatform|ElasticPool)",
            "io.kagami.log.disk.DiskThreads",
            "io.kagami.raft.runtime.RaftLoop",
            "io.kagami.cli..*",
            "io.kagami.protocol.security..*",
            "io.kagami.mirror.credentials..*",
            "io.kagami.broker.(tools.adopt|security.auth|monitoring)..*",
            "io.kagami.broker.(Main|tools.AddScramCommand|LoggingSetupLoop|ShutdownLoop)");

    private static final String NOT_SIMULATED = String.join(
            "|",
            "java.lang.System.(nanoTime|currentTimeMillis).*",
            "java.time.InstantSource.system.*",
            "java.util.(UUID.randomUUID|concurrent.ThreadLocalRandom).*",
            "org.apache.kafka.common.Uuid.randomUuid.*",
            "java.util.Collections.shuffle.java.util.List.",
            "java.util.concurrent.(Executors.new|CountDownLatch.await|Semaphore.acquire|locks.Reentrant).*",
            "java.util.concurrent.[A-Za-z]*BlockingQueue.(take|put|poll.long).*",
            "java.util.concurrent.CompletableFuture.(orTimeout|completeOnTimeout|delayedExecutor).*",
            "java.util.concurrent.Complet(ableFuture|ionStage).[a-zA-Z]*Async[^,]*");

    @Test
    void everyModuleIsLookedAt() {
        assertThat(EDGES.keySet())
                .allSatisfy(root -> assertThat(MAIN.stream().filter(c -> inside(c, root)))
                        .as("classes of %s", root)
                        .isNotEmpty());
        assertThat(MAIN.stream().filter(c -> EDGES.keySet().stream().noneMatch(root -> inside(c, root))))
                .as("classes outside every module's root package")
                .isEmpty();
    }

    @TestFactory
    List<DynamicTest> aModuleUsesOnlyTheModulesBelowIt() {
        List<DynamicTest> tests = new ArrayList<>();
        EDGES.forEach((root, allowed) -> {
            String[] forbidden = EDGES.keySet().stream()
                    .filter(other -> !other.equals(root) && !allowed.contains(other))
                    .map(other -> other + "..")
                    .toArray(String[]::new);
            tests.add(DynamicTest.dynamicTest(
                    root,
                    () -> noClasses()
                            .that()
                            .resideInAPackage(root + "..")
                            .should()
                            .dependOnClassesThat()
                            .resideInAnyPackage(forbidden)
                            .check(MAIN)));
        });
        return tests;
    }

    @Test
    void coresDoNoIoHaveNoThreadsAndWriteNoLog() {
        noClasses()
                .that()
                .resideInAPackage("io.kagami..core..")
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                                "java.io..",
                                "java.nio.channels..",
                                "java.nio.file..",
                                "java.net..",
                                "java.util.concurrent..",
                                "java.util.logging..",
                                "org.slf4j..",
                                "io.netty..",
                                "io.micrometer..",
                                "net.openhft..")
                        .and(describe("is no annotation", c -> !c.isAnnotation())))
                .check(MAIN);
    }

    @Test
    void coresAreToldTheTimeAndTheRandomNumbers() {
        DescribedPredicate<JavaAccess<?>> readsAClock = describe("reads a clock or draws a random number", access -> {
            String owner = access.getTargetOwner().getFullName();
            String name = access.getTarget().getName();
            return switch (owner) {
                case "java.lang.System" -> name.equals("currentTimeMillis") || name.equals("nanoTime");
                case "java.lang.Thread" -> true;
                case "java.lang.Math" -> name.equals("random");
                default -> owner.startsWith("java.time.") && name.equals("now");
            };
        });
        noClasses()
                .that()
                .resideInAPackage("io.kagami..core..")
                .should()
                .accessTargetWhere(readsAClock)
                .check(MAIN);
        noClasses()
                .that()
                .resideInAPackage("io.kagami..core..")
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java\\.time\\.(Clock|InstantSource)|java\\.util\\.(Random|Timer|random\\..*)")
                .check(MAIN);
    }

    @Test
    void coresDoNotKnowTheirShells() {
        noClasses()
                .that()
                .resideInAPackage("io.kagami..core..")
                .should()
                .dependOnClassesThat(describe("belong to a shell", LayeringTest::shell))
                .check(MAIN);
    }

    /** Interfaces, records, enums and exceptions of a module's root or ports are words that a core may speak. */
    private static boolean shell(JavaClass c) {
        return c.getPackageName().startsWith("io.kagami.")
                && !c.getPackageName().contains(".core")
                && !c.isInterface()
                && !c.isRecord()
                && !c.isEnum()
                && !c.isAssignableTo(Throwable.class)
                && !inside(c, "io.kagami.protocol");
    }

    @Test
    void kafkaMessagesStayOutOfEveryCoreButTheBrokers() {
        noClasses()
                .that()
                .resideInAPackage("io.kagami..core..")
                .and()
                .resideOutsideOfPackage("io.kagami.broker..core..")
                .should()
                .dependOnClassesThat(resideInAnyPackage("org.apache.kafka..")
                        .and(describe(
                                "is no topic id or varint codec",
                                c -> !Set.of("Uuid", "ByteUtils").contains(c.getSimpleName()))))
                .check(MAIN);
    }

    @Test
    void onlyTheRoleAndTheMetadataReadTheStoredFlagsOfATopic() {
        Set<String> marks = Set.of("RECOVER", "HANDOVER", "COPY_BACK", "RECOPYING");
        Set<String> flags = Set.of("desired", "permits", "forwarding");
        noClasses()
                .that()
                .resideOutsideOfPackages("io.kagami.mirror.core.role", "io.kagami.broker.metadata.core")
                .and()
                .haveNameNotMatching(".*[.](Mark|Forwarding)")
                .should()
                .accessTargetWhere(describe("is a stored flag", access -> switch (access.getTargetOwner()
                        .getSimpleName()) {
                    case "Mark" -> marks.contains(access.getName());
                    case "TopicImage" -> flags.contains(access.getName());
                    case "Forwarding" -> true;
                    default -> false;
                }))
                .check(MAIN);
    }

    /** The digest is included, because recovery moves the log start to it. The offline trim and the download of a new log run while there is no broker. */
    @Test
    void onlyTheRecordRemoverShortensALog() {
        Map<String, List<String>> shortening = Map.of(
                "PartitionLog",
                        List.of(
                                "truncateTo",
                                "restartAt",
                                "advanceStart",
                                "deleteBelow",
                                "keepDigest",
                                "retain",
                                "compact"),
                "LogIntegrity", List.of("repair"),
                "LogDirectory", List.of("detach"));
        shortening.forEach((type, methods) -> methods.forEach(method -> assertThat(usersOutsideStorage(type, method))
                .as("%s.%s", type, method)
                .filteredOn(user -> !user.equals("RecoveredLog"))
                .containsExactly("RecordRemover")));
        assertThat(usersOutsideStorage("PartitionLog", "evictBelow")).isSubsetOf("RecordRemover");
        assertThat(usersOutsideStorage("LogDirectory", "delete")).isEmpty();
        assertThat(usersOutsideStorage("segment.Segment", ".*")).isEmpty();
        assertThat(usersOutsideStorage("OfflineTrim", "apply")).containsExactly("FreeSpaceCommand");
    }

    /** Storage must not offer another way to the same methods. */
    @Test
    void withinStorageOnlyALogShortensItself() {
        assertThat(users("PartitionLog", "truncateTo|restartAt|advanceStart|deleteBelow|evictBelow|retain|compact")
                        .map(JavaClass::getSimpleName))
                .containsOnly("RecordRemover", "RecoveredLog", "PartitionLog", "SegmentedLog");
        assertThat(users("SegmentChain", "cutAt|restartAt|dropBelow|delete|replace")
                        .map(JavaClass::getSimpleName))
                .containsOnly("SegmentedLog");
    }

    /** The cleaner reaches this method only through a method reference. */
    @Test
    void aMethodReferenceCountsAsAUse() {
        assertThat(accessors("io.kagami.broker.partition.RecordRemover", "compact")
                        .map(JavaClass::getSimpleName))
                .containsExactly("LogUpkeep");
    }

    private static Stream<String> usersOutsideStorage(String storageType, String methods) {
        return users(storageType, methods)
                .filter(c -> !inside(c, "io.kagami.log"))
                .map(JavaClass::getSimpleName);
    }

    private static Stream<JavaClass> users(String storageType, String methods) {
        return accessors("io.kagami.log." + storageType, methods);
    }

    /** The top-level classes that call or reference such a method, on the type or on a subtype. */
    private static Stream<JavaClass> accessors(String type, String methods) {
        Set<JavaClass> owners = new HashSet<>(MAIN.get(type).getAllSubclasses());
        owners.add(MAIN.get(type));
        return MAIN.stream()
                .flatMap(c -> c.getCodeUnitAccessesFromSelf().stream())
                .filter(access -> owners.contains(access.getTargetOwner())
                        && access.getName().matches(methods))
                .map(access -> outermost(access.getOriginOwner()))
                .distinct();
    }

    @Test
    void chronicleIsSeenByFileMappingOnly() {
        noClasses()
                .that(describe(
                        "are not FileMapping",
                        c -> !c.getFullName().matches("io\\.kagami\\.log\\.disk\\.FileMapping(\\$.*)?")))
                .should()
                .dependOnClassesThat()
                .resideInAPackage("net.openhft..")
                .check(MAIN);
    }

    @Test
    void kafkasClientsAndServerStayOut() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "org.apache.kafka.clients..",
                        "org.apache.kafka.server..",
                        "org.apache.kafka.storage..",
                        "org.apache.kafka.raft..",
                        "org.apache.kafka.common.network..",
                        "kafka..")
                .check(MAIN);
    }

    @Test
    void kafkasRecordClassesHaveOnePlace() {
        noClasses()
                .that()
                .resideOutsideOfPackages("io.kagami.protocol.records..", "io.kagami.protocol.codec..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage(RECORDS)
                .check(MAIN);
    }

    @Test
    void leavesKnowNoForeignWorld() {
        noClasses()
                .that()
                .resideInAnyPackage("io.kagami.raft..", "io.kagami.log..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.apache.kafka..", "io.netty..", "io.micrometer..", "picocli..")
                .check(MAIN);
        noClasses()
                .that()
                .resideInAPackage("io.kagami.raft..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("net.openhft..")
                .check(MAIN);
    }

    @Test
    void packagesHaveNoCycles() {
        slices().assignedFrom(new SliceAssignment() {
                    @Override
                    public SliceIdentifier getIdentifierOf(JavaClass c) {
                        return IN_CYCLES.contains(outermost(c).getName())
                                ? SliceIdentifier.ignore()
                                : SliceIdentifier.of(c.getPackageName());
                    }

                    @Override
                    public String getDescription() {
                        return "packages";
                    }
                })
                .should()
                .beFreeOfCycles()
                .check(MAIN);
    }

    @Test
    void brokerPackagesImportOnlyDownwards() {
        List<JavaClass> broker = MAIN.stream().filter(c -> inside(c, BROKER)).toList();
        assertThat(broker.stream().map(LayeringTest::brokerLayer)).hasSameElementsAs(BROKER_LAYERS);
        assertThat(broker.stream()
                        .flatMap(c -> c.getDirectDependenciesFromSelf().stream())
                        .filter(use -> inside(use.getTargetClass(), BROKER))
                        .filter(use -> BROKER_LAYERS.indexOf(brokerLayer(use.getTargetClass()))
                                < BROKER_LAYERS.indexOf(brokerLayer(use.getOriginClass())))
                        .map(use -> use.getDescription()))
                .isEmpty();
    }

    @Test
    void theBrokersReadmeMapsEveryPackageInThatOrder() {
        Map<String, String> rows = readmeRows("broker", BROKER);
        assertThat(rows.keySet()).containsExactlyElementsOf(BROKER_LAYERS);
        assertThat(MAIN.stream()
                        .map(JavaClass::getPackageName)
                        .distinct()
                        .filter(name -> name.startsWith(BROKER + ".")))
                .allSatisfy(name -> {
                    String[] path = name.substring(BROKER.length() + 1).split("\\.", -1);
                    assertThat(rows.get(path[0])).as(name).contains(path[path.length - 1] + "`");
                });
    }

    private static String brokerLayer(JavaClass c) {
        return (c.getPackageName() + ".").substring(BROKER.length() + 1).split("\\.", -1)[0];
    }

    @Test
    void enginePackagesImportOnlyDownwards() {
        List<JavaClass> engine = MAIN.stream().filter(c -> inside(c, ENGINE)).toList();
        assertThat(engine.stream().map(c -> engineLayer(c.getPackageName()))).hasSameElementsAs(ENGINE_LAYERS);
        assertThat(engine.stream()
                        .flatMap(c -> c.getDirectDependenciesFromSelf().stream())
                        .filter(use -> inside(use.getTargetClass(), ENGINE))
                        .filter(LayeringTest::isUpwards)
                        .map(Dependency::getDescription))
                .as(
                        "A package imports only those below it in mirror-engine/README.md. Move the type down, or into the shared core")
                .isEmpty();
    }

    private static boolean isUpwards(Dependency use) {
        return ENGINE_LAYERS.indexOf(engineLayer(use.getTargetClass().getPackageName()))
                < ENGINE_LAYERS.indexOf(engineLayer(use.getOriginClass().getPackageName()));
    }

    private static boolean isCore(JavaClass c) {
        return c.getPackageName().contains(".core");
    }

    private static String engineLayer(String packageName) {
        String name = (packageName + ".").substring(ENGINE.length() + 1);
        return name.equals("config.admission.") ? "config.admission" : name.split("\\.", -1)[0];
    }

    @Test
    void theEnginesReadmeMapsEveryPackageInThatOrder() {
        Map<String, String> rows = readmeRows("mirror-engine", ENGINE);
        assertThat(rows.keySet()).containsExactlyElementsOf(ENGINE_LAYERS);
        assertThat(MAIN.stream()
                        .map(JavaClass::getPackageName)
                        .distinct()
                        .filter(name -> name.startsWith(ENGINE + ".")))
                .allSatisfy(name -> assertThat(rows.get(engineLayer(name)))
                        .as(name)
                        .contains("`"
                                + name.substring(ENGINE.length() + 1).replaceFirst("^" + engineLayer(name) + "[.]", "")
                                + "`"));
    }

    /** The fetch path has callbacks, and a chain of futures ends in the methods of the mirror's context. */
    @Test
    void theEngineReturnsFuturesInsteadOfTakingCallbacks() {
        Pattern callback = Pattern.compile(
                "(Consumer<Throwable> \\w+|(Runnable|Consumer<[^()]*>) (done|then|ok|next|proceed))[,)]");

        assertThat(Checkout.files(".java").stream()
                        .map(Checkout::name)
                        .filter(name -> name.startsWith("mirror-engine/src/main/")))
                .filteredOn(name -> !name.matches(".*/(copy/(align|fetch)/|loop/|MirrorContext).*"))
                .isNotEmpty()
                .noneMatch(
                        name -> callback.matcher(Checkout.read(Checkout.root().resolve(name)))
                                .find());
    }

    private static Map<String, String> readmeRows(String module, String root) {
        Map<String, String> rows = new LinkedHashMap<>();
        Checkout.read(Checkout.root().resolve(module + "/README.md"))
                .lines()
                .filter(line -> line.startsWith("| `"))
                .forEach(row -> rows.put(row.split("`", -1)[1].replace(root, ""), row));
        return rows;
    }

    @Test
    void noEngineClassWritesTheFieldsOfAnotherTopLevelClass() {
        noClasses()
                .that()
                .resideInAPackage(ENGINE + "..")
                .should()
                .setFieldWhere(describe(
                        "the field belongs to another top-level class",
                        access -> !outermost(access.getOriginOwner()).equals(outermost(access.getTargetOwner()))))
                .check(MAIN);
        fields().that()
                .areDeclaredInClassesThat()
                .resideInAPackage(ENGINE + "..")
                .and()
                .areNotFinal()
                .should()
                .bePrivate()
                .check(MAIN);
    }

    @Test
    void perMirrorWorkSeesPartitionsOnlyThroughTheStatusPackage() {
        Set<String> partitionPorts = Set.of(ENGINE + ".ports.LocalPartitions", ENGINE + ".ports.MirrorJournal");
        noClasses()
                .that(in(COORDINATOR_PARTS))
                .should()
                .dependOnClassesThat(in(LEADER_PARTS)
                        .or(describe(
                                "give access to logs or partition states",
                                c -> partitionPorts.contains(c.getFullName()))))
                .check(MAIN);
    }

    @Test
    void partitionLeadersReachTheCoordinatorOnlyThroughThePeerPackage() {
        noClasses()
                .that(in(LEADER_PARTS))
                .should()
                .dependOnClassesThat(in(COORDINATOR_PARTS).and(describe("are no core", c -> !isCore(c))))
                .check(MAIN);
    }

    private static DescribedPredicate<JavaClass> in(String packages) {
        Predicate<String> names = matching(packages);
        return describe("are in " + packages, c -> names.test(c.getPackageName()));
    }

    /** Compiles the expression once, and tests each distinct name once. */
    private static Predicate<String> matching(String regex) {
        Predicate<String> test = Pattern.compile(regex).asMatchPredicate();
        Map<String, Boolean> results = new HashMap<>();
        return name -> results.computeIfAbsent(name, test::test);
    }

    @Test
    void threadsClocksAndRandomNumbersComeFromThePlatform() {
        Predicate<String> notSimulated = matching(NOT_SIMULATED);
        DescribedPredicate<JavaAccess<?>> bypassesThePlatform = describe("bypasses the platform", access -> {
            JavaClass owner = access.getTargetOwner();
            String name = access.getTarget().getName();
            boolean withoutArguments = access.getTarget().getFullName().endsWith("()");
            if (name.equals("<init>")) {
                return owner.isAssignableTo(Thread.class)
                        || owner.isAssignableTo(java.util.concurrent.ExecutorService.class)
                        || (owner.isAssignableTo(java.util.random.RandomGenerator.class) && withoutArguments);
            }
            return notSimulated.test(access.getTarget().getFullName());
        });
        noClasses()
                .that(describe("are simulated", c -> !outermost(c).getFullName().matches(OUTSIDE_THE_SIMULATION)))
                .should()
                .accessTargetWhere(bypassesThePlatform)
                .check(MAIN);
    }

    /** The broker's calls between its own nodes are exempt. So are fetches and ordered writes, which keep their own connections. */
    @Test
    void eachAdminRequestToAnotherClusterIsBuiltInOneClass() {
        String notAdmin =
                "(ApiVersions|Sasl.*|Fetch|Produce|AddPartitionsToTxn|AddOffsetsToTxn|TxnOffsetCommit|EndTxn|WriteTxnMarkers)RequestData";
        Map<String, Set<String>> builders = new TreeMap<>();
        MAIN.stream()
                .filter(c -> !inside(c, "io.kagami.broker"))
                .flatMap(c -> c.getCodeUnitAccessesFromSelf().stream())
                .filter(access -> access.getName().equals("<init>"))
                .forEach(access -> builders.computeIfAbsent(
                                access.getTargetOwner().getSimpleName(), name -> new TreeSet<>())
                        .add(outermost(access.getOriginOwner()).getFullName()));
        builders.keySet().removeIf(name -> !name.endsWith("RequestData") || name.matches(notAdmin));
        assertThat(builders)
                .containsKeys("ListOffsetsRequestData", "DescribeConfigsRequestData")
                .allSatisfy((request, classes) -> assertThat(classes)
                        .as(request)
                        .singleElement()
                        .asString()
                        .startsWith("io.kagami.protocol.client."));
    }

    /** The platform's clock has another origin, so a difference between the two means nothing. */
    @Test
    void theBrokerHasOneMonotonicClock() {
        noClasses()
                .that()
                .resideInAnyPackage("io.kagami.broker..", "io.kagami.mirror..", "io.kagami.protocol..")
                .and()
                .doNotHaveSimpleName("SystemPlatform")
                .should()
                .accessTargetWhere(describe(
                        "is System.nanoTime",
                        access -> access.getTarget().getFullName().equals("java.lang.System.nanoTime()")))
                .check(MAIN);
    }

    /** Limits that divide the heap independently do not add up. */
    @Test
    void onlyTheHeapPlanReadsTheSizeOfTheHeap() {
        Predicate<String> readsSize =
                matching(".*\\.(Runtime\\.(max|total)Memory|MemoryUsage\\.getMax|Platform\\.heapBytes)\\(\\)");
        noClasses()
                .that()
                .doNotHaveSimpleName("HeapPlan")
                .and()
                .doNotHaveSimpleName("SystemPlatform")
                .should()
                .accessTargetWhere(describe(
                        "is the size of the heap",
                        access -> readsSize.test(access.getTarget().getFullName())))
                .check(MAIN);
    }

    @Test
    void aLoopOwnsAThread() {
        classes()
                .that()
                .haveSimpleNameEndingWith("Loop")
                .and()
                .areTopLevelClasses()
                .should(new HaveThread())
                .allowEmptyShould(true)
                .check(MAIN);
    }

    @Test
    void emptyWordsAreNoNames() {
        noClasses()
                .should()
                .haveNameMatching(".*(Manager|Helper|Helpers|Util|Utils|Impl|Service)(\\$.*)?")
                .check(MAIN);
    }

    @Test
    void handlersHaveNoStateOfTheirOwn() {
        fields().that()
                .areDeclaredInClassesThat(describe(
                        "are handlers",
                        c -> c.isAssignableTo("io.kagami.broker.network.api.Handler")
                                || (c.getPackageName()
                                                .matches(
                                                        "io\\.kagami\\.broker\\.(admin|server\\.coordinators|.*\\.api\\b.*)")
                                        && c.getSimpleName().endsWith("Handler"))))
                .should()
                .beFinal()
                .allowEmptyShould(true)
                .check(MAIN);
    }

    private static boolean inside(JavaClass c, String root) {
        return c.getPackageName().equals(root) || c.getPackageName().startsWith(root + ".");
    }

    private static JavaClass outermost(JavaClass c) {
        JavaClass at = c;
        while (at.getEnclosingClass().isPresent()) {
            at = at.getEnclosingClass().get();
        }
        return at;
    }

    /** A loop has a thread or an executor among its fields. */
    private static final class HaveThread extends com.tngtech.archunit.lang.ArchCondition<JavaClass> {
        HaveThread() {
            super("own a thread");
        }

        @Override
        public void check(JavaClass c, com.tngtech.archunit.lang.ConditionEvents events) {
            boolean owns = c.isAssignableTo(Thread.class)
                    || c.getAllFields().stream()
                            .map(f -> f.getRawType())
                            .anyMatch(t -> t.isAssignableTo(Thread.class)
                                    || t.isAssignableTo(java.util.concurrent.ExecutorService.class));
            events.add(new com.tngtech.archunit.lang.SimpleConditionEvent(
                    c,
                    owns,
                    c.getFullName() + (owns ? " owns" : " is called a loop but owns") + (owns ? " a" : " no")
                            + " thread"));
        }
    }

    /**
     * A class that reads batches from a view must itself tell deleted records from evicted ones. Client requests send slices without a copy, or read
     * single batches. A repair reads the epoch of one local batch.
     */
    @Test
    void noBulkReaderOpensAViewItself() {
        Stream<String> readers = MAIN.stream()
                .filter(c -> !isView(c))
                .flatMap(c -> c.getCodeUnitAccessesFromSelf().stream())
                .filter(access ->
                        isView(access.getTargetOwner()) && access.getName().matches("read([A-Z].*)?|batchAtOrAfter"))
                .map(access -> access.getOriginOwner().getName().replaceAll(".*[.]|[$].*", ""));

        assertThat(readers).containsOnly("LogReader", "LogLoad", "FollowerReader", "TimeLookup", "LogRepair");
    }

    private static boolean isView(JavaClass c) {
        return c.isAssignableTo("io.kagami.log.LogView");
    }
}

package io.kagami.mirror.core.role;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.role.TopicRole.Forwarded;
import io.kagami.mirror.core.role.TopicRole.HandingOver;
import io.kagami.mirror.core.role.TopicRole.Mirrored;
import io.kagami.mirror.core.role.TopicRole.Pushed;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Relayed;
import io.kagami.mirror.core.role.TopicRole.Stop;
import io.kagami.mirror.core.role.TopicRole.Stopping;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.core.role.TopicRole.Writable;
import io.kagami.mirror.core.role.Verdict.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RoleRulesTest {
    private static final Path TABLE = Path.of("src", "test", "resources", "role-rules.md");
    private static final String HEADER = "| Role | Runs | Changes nothing | Needs `--force` | Is refused |";
    private static final String MIRROR = "m";
    private static final Stop STOP = new Stop(MIRROR, false, false, false, Set.of());

    private static Mirrored mirrored(boolean paused, Refill refill, Trigger trigger) {
        return new Mirrored(MIRROR, paused, refill, trigger, Set.of());
    }

    /** By their names in the table. */
    private static Map<String, TopicRole> roles() {
        Mirrored plain = mirrored(false, Refill.NONE, Trigger.NONE);
        Map<String, TopicRole> roles = new LinkedHashMap<>();
        roles.put("Local", Writable.LOCAL);
        roles.put("Mirrored", plain);
        roles.put("Paused", mirrored(true, Refill.NONE, Trigger.NONE));
        roles.put("Recopying", mirrored(false, Refill.RECOPY, Trigger.RECOVER));
        roles.put("Restoring", mirrored(false, Refill.RESTORE, Trigger.NONE));
        roles.put("Copying back", mirrored(false, Refill.COPY_BACK, Trigger.HANDOVER));
        roles.put("Forwarded", new Forwarded(plain, false));
        roles.put("Switching", new Forwarded(plain, true));
        roles.put("Relayed, in the source's mirror", new Relayed(plain, new Pushed("new", false, false, Stop.NONE)));
        roles.put(
                "Relayed, in the target's mirror",
                new Relayed(
                        new Mirrored("old", false, Refill.NONE, Trigger.NONE, Set.of()),
                        new Pushed(MIRROR, false, false, Stop.NONE)));
        roles.put("Stopping", new Stopping(STOP));
        roles.put("Stopped", new Writable(STOP, null));
        roles.put("Pushed", new Pushed(MIRROR, false, false, STOP));
        roles.put("Pushed, never mirrored", new Pushed(MIRROR, false, false, Stop.NONE));
        roles.put("Push paused", new Pushed(MIRROR, true, false, STOP));
        roles.put("Push ending", new Pushed(MIRROR, false, true, STOP));
        roles.put("Handing over", new HandingOver(MIRROR, false, STOP));
        roles.put("Handed over", new HandingOver(MIRROR, true, STOP));
        return roles;
    }

    /** {@code -Dkagami.docs.update} rewrites the table. */
    @Test
    void theTableHasEveryCommandInEveryRole() throws IOException {
        List<String> table = new ArrayList<>(List.of(HEADER, "|---|---|---|---|---|"));
        roles().forEach((name, role) -> table.add(row(name, role)));
        List<String> page = new ArrayList<>(Files.readAllLines(TABLE));
        int from = page.indexOf(HEADER);
        List<String> written = page.subList(from, page.size());
        if (Boolean.getBoolean("kagami.docs.update")) {
            written.clear();
            written.addAll(table);
            Files.write(TABLE, page);
        }
        assertThat(written).containsExactlyElementsOf(table);
    }

    private static String row(String name, TopicRole role) {
        return Stream.of(Outcome.values())
                .map(outcome -> cell(role, outcome))
                .collect(Collectors.joining(" | ", "| " + name + " | ", " |"));
    }

    private static String cell(TopicRole role, Outcome outcome) {
        Map<String, List<String>> byCause = new LinkedHashMap<>();
        for (Command command : Command.values()) {
            Verdict verdict = RoleRules.decide(role, command, MIRROR);
            if (verdict.outcome() == outcome) {
                byCause.computeIfAbsent(
                                verdict.cause() == null
                                        ? ""
                                        : " (`" + verdict.cause().code() + "`)",
                                cause -> new ArrayList<>())
                        .add(command.name()
                                .toLowerCase(Locale.ROOT)
                                .replace("_off", " --off")
                                .replace('_', ' '));
            }
        }
        return byCause.entrySet().stream()
                .map(each -> String.join(", ", each.getValue()) + each.getKey())
                .collect(Collectors.joining("; "));
    }

    /** Also those that only a race or an earlier release has stored. */
    private static List<RoleFlags> storable() {
        List<Set<Flag>> marks = List.of(
                Set.of(),
                Set.of(Permit.DRAIN),
                Set.of(Permit.FORCE),
                Set.of(Permit.FROM_SCRATCH),
                Set.of(Mark.RECOPYING),
                Set.of(Mark.RESTORE),
                Set.of(Mark.RESTORE, Mark.RECOVER, Permit.RECOPY),
                Set.of(Mark.COPY_BACK, Mark.RECOPYING),
                RoleFlags.AFTER_HANDOVER);
        List<RoleFlags> all = new ArrayList<>();
        for (Set<Flag> permits : marks) {
            for (Forwarding.Stage stage : Forwarding.Stage.values()) {
                Stream.of(Desired.values())
                        .forEach(desired ->
                                all.add(new RoleFlags(MIRROR, desired, permits, new Forwarding(stage, 1, 1), null)));
            }
            all.add(new RoleFlags(null, null, permits, Forwarding.NONE, null));
            for (Push.Stage stage : Push.Stage.values()) {
                for (String pusher : List.of(MIRROR, "other")) {
                    Push push = new Push(pusher, 1, 1, stage, false, null, List.of());
                    all.add(new RoleFlags(MIRROR, Desired.STOPPED, permits, Forwarding.NONE, push));
                    all.add(new RoleFlags(null, null, permits, Forwarding.NONE, push));
                    if (!pusher.equals(MIRROR)) {
                        all.add(new RoleFlags(MIRROR, Desired.MIRRORING, permits, Forwarding.NONE, push));
                    }
                }
            }
        }
        return all;
    }

    private static List<TopicRole> storableRoles() {
        return storable().stream()
                .flatMap(flags -> Stream.of(flags.role(() -> false), flags.role(() -> true)))
                .toList();
    }

    @Test
    void aRoleKeepsItsMirrorAndDesiredState() {
        assertThat(storable()).allSatisfy(flags -> {
            TopicRole role = flags.role(() -> false);
            assertThat(role.mirror()).isEqualTo(flags.mirror());
            assertThat(role.desired()).isEqualTo(flags.desired());
            assertThat(role.isPushed())
                    .isEqualTo(flags.push() != null && flags.push().isActive());
        });
    }

    @Test
    void everyRefusalHasACause() {
        for (TopicRole role : storableRoles()) {
            for (Command command : Command.values()) {
                for (String mirror : List.of(MIRROR, "other", "unrelated")) {
                    Verdict verdict = RoleRules.decide(role, command, mirror);
                    assertThat(verdict.cause() == null)
                            .as("%s of %s in %s", command, mirror, role)
                            .isEqualTo(verdict.proceeds() || verdict.isUnchanged());
                }
            }
        }
    }

    @Test
    void noMirrorChangesATopicThatAnotherOneCopies() {
        Set<Command> changes = EnumSet.complementOf(EnumSet.of(Command.DELETE_MIRROR));
        assertThat(storableRoles())
                .filteredOn(role -> role.isWrittenByMirror() || role.isPushed())
                .allSatisfy(role -> assertThat(changes)
                        .filteredOn(command -> command != Command.PUSH
                                || !role.equals(role.mirroring().orElse(null)))
                        .noneMatch(command ->
                                RoleRules.decide(role, command, "unrelated").proceeds()));
    }

    @Test
    void nothingInterruptsTheMirrorOfAForwardedTopic() {
        assertThat(storableRoles())
                .filteredOn(TopicRole::isForwarded)
                .allSatisfy(role -> assertThat(List.of(Command.PAUSE, Command.EXCLUDE, Command.RECOPY))
                        .noneMatch(command ->
                                RoleRules.decide(role, command, MIRROR).proceeds()));
    }

    @Test
    void everyMirroredTopicCanFailOver() {
        assertThat(storableRoles())
                .filteredOn(TopicRole::isMirrored)
                .allMatch(role -> RoleRules.decide(role, Command.FAILOVER, MIRROR)
                        .withForce(true)
                        .proceeds());
    }

    @Test
    void aCommandWithdrawsPermissionsButNoRefill() {
        for (RoleFlags flags : storable()) {
            TopicRole before = flags.role(() -> false);
            for (Desired next : before.isMirrored() ? List.of(Desired.PAUSED, Desired.MIRRORING) : List.<Desired>of()) {
                TopicRole after = with(flags, next, flags.after(next, Set.of(), true));
                assertThat(after.refill()).as("of %s", flags).isEqualTo(before.refill());
                assertThat(after.mirroring().orElseThrow().permissions()).isEmpty();
            }
        }
    }

    @Test
    void aRefillEndsWithItsCatchUpOrAStop() {
        assertThat(storable()).filteredOn(flags -> flags.mirror() != null).allSatisfy(flags -> {
            assertThat(with(flags, Desired.MIRRORING, flags.afterRefill(true)).refill())
                    .isEqualTo(Refill.NONE);
            assertThat(flags.after(Desired.STOPPED, Set.of(Permit.FORCE), true)).containsExactly(Permit.FORCE);
        });
    }

    @Test
    void earlierFormatsGetNoMarkThatTheyCannotRead() {
        RoleFlags recopy = new RoleFlags(MIRROR, Desired.MIRRORING, Set.of(Permit.RECOPY), Forwarding.NONE, null);
        assertThat(recopy.after(Desired.PAUSED, Set.of(), false)).isEmpty();
        assertThat(recopy.afterRefill(false)).containsExactly(Permit.RECOPY);
    }

    private static TopicRole with(RoleFlags flags, Desired desired, Set<Flag> permits) {
        return new RoleFlags(flags.mirror(), desired, permits, flags.forwarding(), null).role(() -> false);
    }
}

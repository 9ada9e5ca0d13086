package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.CutEntries;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Which groups the mirror's principal may describe. {@code __consumer_offsets} shows the commits of all groups, so an OffsetFetch must confirm each one
 * before the cut stores its offsets.
 */
final class GroupAccess {
    private enum State {
        UNCHECKED,
        VISIBLE,
        HIDDEN,
        /** It has not committed since {@link #expire}. */
        HIDDEN_IDLE
    }

    private final Map<String, State> states = new HashMap<>();
    private final Set<String> due = new TreeSet<>();
    private long size;

    private void set(String group, State state) {
        State before = state == null ? states.remove(group) : states.put(group, state);
        size += CutEntries.of(group) * ((state == null ? 0 : 1) - (before == null ? 0 : 1));
    }

    /** Returns false if the group is hidden. */
    boolean onCommit(String group) {
        State state = states.get(group);
        if (state == null || state == State.HIDDEN_IDLE) {
            set(group, State.UNCHECKED);
            due.add(group);
        }
        return state != State.HIDDEN;
    }

    void onChecked(String group, boolean visible) {
        set(group, visible ? State.VISIBLE : State.HIDDEN);
        due.remove(group);
    }

    /** A visible group is checked again at its next commit. */
    void forget(String group) {
        if (!isWithheld(group)) {
            set(group, null);
        }
    }

    /** A hidden group is checked again at its next commit, and forgotten if it has none before the next call. */
    void expire() {
        Map.copyOf(states).forEach((group, state) -> {
            if (state == State.HIDDEN || state == State.HIDDEN_IDLE) {
                set(group, state == State.HIDDEN ? State.HIDDEN_IDLE : null);
            }
        });
    }

    boolean isWithheld(String group) {
        return states.getOrDefault(group, State.VISIBLE) != State.VISIBLE;
    }

    Set<String> unchecked() {
        return due;
    }

    /** See {@link Entries}. */
    long size() {
        return size;
    }
}

package io.kagami.sim.world;

import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.disk.DiskDevice;
import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.disk.UsedPages;
import io.kagami.sim.disk.Volume;
import io.kagami.sim.net.Network;
import io.kagami.sim.runtime.Killed;
import io.kagami.sim.runtime.Scheduler;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** An address, a wall clock and disks, on which processes run. */
public final class Machine {
    /** The wall clock at the start of every simulation. */
    public static final long EPOCH_MS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

    /** How long the kernel keeps a page that nobody uses. */
    private static final long CACHED_MS = 12_000;

    private final Scheduler scheduler;
    private final Network network;
    private final String name;
    private final InetAddress address;
    private final SplittableRandom random;
    private final Map<String, Drive> drives = new LinkedHashMap<>();
    private final List<MachineProcess> processes = new ArrayList<>();
    private long clockOffsetMs;
    private long clockSetBackMs;
    private int changesUntilCrash;
    private Runnable crash;
    private int powerLosses;
    private long diskCalls;
    private long heapBytes = Runtime.getRuntime().maxMemory();

    Machine(Scheduler scheduler, Network network, String name, InetAddress address, List<String> mountPoints) {
        this.scheduler = scheduler;
        this.network = network;
        this.name = name;
        this.address = address;
        this.random = scheduler.newRandom();
        mountPoints.forEach(point -> drives.put(point, new Drive(scheduler)));
    }

    public InetAddress address() {
        return address;
    }

    long heapBytes() {
        return heapBytes;
    }

    /** Sets the heap that the next processes plan with. Nothing enforces it. */
    public void setHeapBytes(long bytes) {
        heapBytes = bytes;
    }

    public Drive drive(String mountPoint) {
        return drives.get(mountPoint);
    }

    public Collection<Drive> drives() {
        return drives.values();
    }

    public long wallMs() {
        return EPOCH_MS + scheduler.nowMs() + clockOffsetMs;
    }

    /** Sets how far the wall clock is from the true time. */
    public void setClock(long offsetMs) {
        clockSetBackMs += Math.max(0, clockOffsetMs - offsetMs);
        clockOffsetMs = offsetMs;
    }

    /** How far the wall clock has been set back, in total. */
    public long clockSetBackMs() {
        return clockSetBackMs;
    }

    /** Powers the machine on if it is off. */
    public MachineProcess newProcess(String processName) {
        network.power(address, true);
        processes.removeIf(process -> !process.alive());
        MachineProcess process = new MachineProcess(scheduler, processName, this, network);
        processes.add(process);
        return process;
    }

    /** The peers hear nothing, and the disks lose what was not flushed. */
    public void losePower() {
        scheduler.trace().note(name, "loses power");
        powerLosses++;
        network.power(address, false);
        processes.forEach(MachineProcess::kill);
        drives().forEach(drive -> drive.volume().losePower(random));
    }

    /** Of all its processes so far. */
    public long diskCalls() {
        return diskCalls;
    }

    public int powerLosses() {
        return powerLosses;
    }

    /** Runs the action in place of a later disk call that changes something. Null cancels it. */
    public void crashAt(int changes, Runnable action) {
        changesUntilCrash = changes;
        crash = action;
    }

    /** A view of the disks whose calls take no time and never fail, for the operator and the checks. */
    public SimFileSystem files() {
        return mount(null);
    }

    /** Only calls from the owner's threads meet the disks' faults, so a check can read through the owner's open files. */
    SimFileSystem mount(MachineProcess owner) {
        Map<String, Volume> volumes = new LinkedHashMap<>();
        drives.forEach((point, drive) -> volumes.put(point, drive.volume()));
        return new SimFileSystem(volumes, new DiskDevice() {
            @Override
            public long nowMs() {
                return wallMs();
            }

            @Override
            public boolean hidesDamage() {
                return owner != null && scheduler.process() != owner;
            }

            @Override
            public void call(Volume volume, DiskCall call, Path path) throws IOException {
                if (owner != null && scheduler.process() == owner) {
                    onCall(owner, volume, call, path);
                }
            }

            @Override
            public void onAccess(UsedPages pages, long position, long length, Path path) {
                if (owner == null || scheduler.process() != owner) {
                    return;
                }
                if (!scheduler.isOnNetworkThread()) {
                    pages.use(position, length, owner.awakeMs());
                } else if (!isCached(pages, position, length)) {
                    failOnNetworkThread(owner, "a cold read of " + length + " bytes at " + position, path);
                }
            }

            @Override
            public boolean isCached(UsedPages pages, long position, long length) {
                return owner != null && pages.usedSince(position, length, owner.awakeMs() - CACHED_MS);
            }
        });
    }

    private void onCall(MachineProcess caller, Volume volume, DiskCall call, Path path) throws IOException {
        if (caller.alive() && crash != null && call.changes() && changesUntilCrash-- <= 0) {
            Runnable action = crash;
            crash = null;
            scheduler.trace().note(name, "crashes before " + call + " " + path);
            action.run();
        }
        if (!caller.alive()) {
            throw new Killed();
        }
        // The pages of a read are checked when it returns.
        boolean cached = scheduler.isOnNetworkThread();
        if (cached && call != DiskCall.READ) {
            failOnNetworkThread(caller, call.name(), path);
        }
        diskCalls++;
        scheduler.trace().mix(call.name().hashCode());
        for (Drive drive : drives.values()) {
            if (drive.volume() == volume) {
                drive.call(call, path, cached);
            }
        }
    }

    private void failOnNetworkThread(MachineProcess caller, String what, Path path) {
        scheduler.fail(new Violation(
                Invariant.NETWORK_THREADS,
                "A network thread of " + caller + " waits for " + what + " of " + path,
                null));
    }

    @Override
    public String toString() {
        return name;
    }
}

package io.kagami.cli.salvage;

import io.kagami.cli.wire.PartitionWriter;
import io.kagami.protocol.client.blocking.Refused;
import java.util.List;
import java.util.Optional;

/** The journals that tell which saved records of one partition have been produced to one target. Its text says where they are. */
interface Journals {
    /** The one that this command continues. It is empty only if there is none to read. */
    Optional<JournalBytes> own(boolean writable);

    /** Those of the same target that no command continues. */
    List<JournalBytes> earlier();

    /** Those of a partition with the target's name, in another cluster or in an earlier topic. */
    List<JournalBytes> namesakes();

    /** Precedes the journal's entry for each write. */
    void beforeWrite(PartitionWriter writer);

    /** @throws Refused if a later command may not find the entry that was just flushed, so that its write must not be sent */
    void confirmWrite();
}

package io.kagami.protocol.ledger;

/**
 * A file with raw batches that were cut or refused.
 *
 * @param broker id of the node that has it
 * @param path of the file on that node
 * @param sha256 of its bytes, in hex
 */
public record Salvaged(int broker, String path, String sha256, long bytes) {}

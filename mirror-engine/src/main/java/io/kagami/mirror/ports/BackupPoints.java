package io.kagami.mirror.ports;

/** The points of this cluster's backup. Any thread, nothing blocks. */
public interface BackupPoints {}

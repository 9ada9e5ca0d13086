/** The steps of an undo and the decisions between them, without a clock or I/O. */
package io.kagami.mirror.undo.coordinator.core;

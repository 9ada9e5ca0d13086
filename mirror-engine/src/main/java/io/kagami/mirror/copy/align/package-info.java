/**
 * Finds where a destination log diverges from the source's, and truncates it (the states LOG_ALIGNMENT and ULE_RECOVERY).
 *
 * <p>{@code Alignment} gets the last common offset from {@code DivergenceFinder}. If truncation is permitted, {@code TruncationPlanner} describes it,
 * {@code TruncationGuard} checks the source's identity once more, and {@code LogTruncator} carries it out. {@code RetentionGaps} handles a source
 * that has deleted the next records.
 */
package io.kagami.mirror.copy.align;

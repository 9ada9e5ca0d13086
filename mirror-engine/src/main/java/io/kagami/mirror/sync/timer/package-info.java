/** Schedules the rounds of a sync. */
package io.kagami.mirror.sync.timer;

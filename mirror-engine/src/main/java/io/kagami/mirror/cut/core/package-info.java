/** The values of a consistent cut that the coordinator and the partition leaders share, and the scans of one log. */
package io.kagami.mirror.cut.core;

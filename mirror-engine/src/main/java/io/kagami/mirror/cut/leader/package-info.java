/** Scans the logs of this broker for the consistent cut, and truncates them to it. */
package io.kagami.mirror.cut.leader;

/** Checks that partition leaders make of their copies: deletions on the source, matching logs, and what a config would remove. */
package io.kagami.mirror.copy.leader;

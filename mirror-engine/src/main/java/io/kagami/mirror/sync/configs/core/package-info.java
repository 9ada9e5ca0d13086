/** Decides which topic configs are synced or pushed, and what they mean for retention. */
package io.kagami.mirror.sync.configs.core;

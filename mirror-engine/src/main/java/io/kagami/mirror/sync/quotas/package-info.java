/** Compares client quotas with the source's, and syncs them on request. */
package io.kagami.mirror.sync.quotas;

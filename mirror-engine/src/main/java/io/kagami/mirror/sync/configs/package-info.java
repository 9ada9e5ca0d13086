/** Syncs the configs of topics and groups. */
package io.kagami.mirror.sync.configs;

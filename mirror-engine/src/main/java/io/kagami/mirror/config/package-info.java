/** The configs of a mirror and of the engine. */
package io.kagami.mirror.config;

/** Derives a consistent cut from prefixes of a source's logs. It reads no timestamp, and no record of an application's topic. */
package io.kagami.mirror.cut.coordinator.core;

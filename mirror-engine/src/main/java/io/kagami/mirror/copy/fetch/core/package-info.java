/** Decides what to fetch from the source, and whether a fetched batch may be appended. */
package io.kagami.mirror.copy.fetch.core;

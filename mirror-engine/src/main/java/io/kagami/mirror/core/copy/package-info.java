/** What several features know of a copy: its start, its fetches and its lag. */
package io.kagami.mirror.core.copy;

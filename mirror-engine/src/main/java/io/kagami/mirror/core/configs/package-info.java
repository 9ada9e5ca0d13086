/** How the configs of a mirrored topic follow those of its source. */
package io.kagami.mirror.core.configs;

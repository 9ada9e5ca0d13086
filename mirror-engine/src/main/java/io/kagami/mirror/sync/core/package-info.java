/** Plans the group sync, encodes its rows, and decides which of its rounds the mirrored records cover. */
package io.kagami.mirror.sync.core;

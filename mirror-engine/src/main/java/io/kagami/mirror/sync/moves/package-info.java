/** Lets groups move between the clusters, and checks what a moved application would miss. */
package io.kagami.mirror.sync.moves;

/** The image, its entry point, the Compose files and the Helm chart. */
package io.kagami.it.containers;

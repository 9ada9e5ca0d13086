/** The commands that list and remove what the cluster keeps although the source no longer has it. */
package io.kagami.cli.mirrors.kept;

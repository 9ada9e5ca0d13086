/** The distribution as a user runs it: the tarball, the CLI, the shell and the demo. */
package io.kagami.it.distribution;

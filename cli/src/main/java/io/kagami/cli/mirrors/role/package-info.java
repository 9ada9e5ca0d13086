/** The subcommands that change the role of topics. */
package io.kagami.cli.mirrors.role;

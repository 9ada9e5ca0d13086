/** The subcommands that manage mirrors and their operations. */
package io.kagami.cli.mirrors.manage;

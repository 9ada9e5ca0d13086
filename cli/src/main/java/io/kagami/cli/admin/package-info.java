/** The commands for topics, groups, configs and ACLs. */
package io.kagami.cli.admin;

/** The commands for topics, groups, configs, ACLs and SCRAM users. */
package io.kagami.cli.admin;

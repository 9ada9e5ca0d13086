/** What a group needs beyond consensus: founding, leader discovery, observers, proposal forwarding and voter changes. */
package io.kagami.raft.group;

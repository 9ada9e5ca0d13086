package io.kagami.sim.source;

import io.kagami.protocol.Request;
import io.kagami.protocol.codec.Response;
import io.kagami.sim.world.MachineProcess;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Queue;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/** Serves the requests of one connection in order, one at a time, as Kafka does. */
final class SourceConnection extends ChannelInboundHandlerAdapter {
    static final AttributeKey<Boolean> FETCHED = AttributeKey.valueOf("fetched");

    private final Source source;
    private final MachineProcess process;
    private final Channel channel;
    private final SourceApis apis;
    private final Fetches fetches;
    private final Queue<Request> requests = new ArrayDeque<>();

    SourceConnection(Source source, int node, MachineProcess process, Channel channel) {
        this.source = source;
        this.process = process;
        this.channel = channel;
        this.apis = new SourceApis(source, node);
        this.fetches = new Fetches(source, node);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        source.onRequest.accept(((InetSocketAddress) channel.remoteAddress()).getAddress(), ((Request) message).body());
        requests.add((Request) message);
        if (requests.size() == 1) {
            serveNext();
        }
    }

    private void serveNext() {
        Request request = requests.peek();
        if (request != null && request.body() instanceof FetchRequestData fetch) {
            channel.attr(FETCHED).set(true);
            fetches.serve(fetch, request.version(), this::respond);
        } else if (request != null && source.target != null) {
            source.target.serve(new Target.Call(
                    apis.self(),
                    request.header().clientId(),
                    request.body(),
                    process::alive,
                    this::respond,
                    () -> onLoop(channel::close)));
        } else if (request != null) {
            respond(apis.respond(request.body()));
        }
    }

    private void respond(ApiMessage truth) {
        Request request = requests.element();
        ApiMessage body = source.intercept.apply(request.body(), truth);
        if (body == null) {
            return;
        }
        // Computing the size also fails the run if the version cannot carry the response.
        int size = body.size(new ObjectSerializationCache(), request.version());
        Runnable write = () -> onLoop(() -> channel.writeAndFlush(new Response(request, body)));
        if (source.link == null) {
            write.run();
        } else {
            source.link.send(this, size, write);
        }
        onLoop(() -> {
            requests.remove().release();
            serveNext();
        });
    }

    private void onLoop(Runnable task) {
        // Kafka may still handle the requests that it has received on a closed connection.
        if (process.alive() && (channel.isOpen() || (source.target != null && source.env.chance(0.7)))) {
            channel.eventLoop().execute(task);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        source.env.fail(cause);
    }
}

package io.kagami.broker.network;

import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.MalformedFrame;
import io.kagami.protocol.codec.Response;
import io.kagami.protocol.codec.SliceRecords;
import io.kagami.protocol.platform.Platform;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Last handler of a connection. Requests are handed to their handlers in the order they came (stage one); what a handler waits for may
 * end in any order (stage two); answers leave in the order of the requests. A request that has no answer (acks=0) gives its place up
 * without a byte.
 *
 * <p>Bounds: at most {@link #OUTSTANDING_MAX} requests and {@link #OUTSTANDING_BYTES_MAX} bytes of frames or heap (or one larger request) are with
 * handlers, and none is started while the socket's output is above its high water mark. Beyond, nothing is read from the socket;
 * what one read had already decoded waits here. All fields belong to the event loop.
 */
public final class RequestDispatcher extends ChannelInboundHandlerAdapter {
    static final int OUTSTANDING_MAX = 64;
    static final int OUTSTANDING_BYTES_MAX = 16 << 20;
    /** A long burst of small requests must not pile its answers up before the first is sent. */
    private static final int UNFLUSHED_MAX = 64;

    private static final Logger LOG = LoggerFactory.getLogger(RequestDispatcher.class);

    /** One request's place in the answer queue. */
    private static final class Slot {
        private final Request request;
        private final long bytes;
        private ApiMessage answer;
        private boolean done;

        Slot(Request request) {
            this.request = request;
            this.bytes = Math.max(request.frame().capacity(), request.heapBytes());
        }
    }

    private final BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers;
    private final Session session;
    private final RequestObserver observer;
    private final Queue<Request> waiting = new ArrayDeque<>();
    private final Queue<Slot> outstanding = new ArrayDeque<>();
    private long outstandingBytes;
    private boolean closed;
    private boolean dispatching;
    private int unflushed;
    private ScheduledFuture<?> throttleTimer;
    /** Continues the request that waits for its quota; null if none does. */
    private Runnable deferred;

    private ScheduledFuture<?> deferralTimer;

    /** @param handlers called on the event loop, in order; the stage may end anywhere; null in it means no answer */
    public RequestDispatcher(
            BiFunction<Request, Session, CompletionStage<ApiMessage>> handlers,
            Session session,
            RequestObserver observer) {
        this.handlers = handlers;
        this.session = session;
        this.observer = observer;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        session.onDeferral((resume, ms) -> {
            deferred = resume;
            deferralTimer = ctx.executor()
                    .schedule(
                            () -> {
                                resumeDeferred();
                                dispatch(ctx);
                                flush(ctx);
                            },
                            ms,
                            TimeUnit.MILLISECONDS);
        });
    }

    private void resumeDeferred() {
        Runnable resume = deferred;
        if (resume != null) {
            deferred = null;
            deferralTimer.cancel(false);
            deferralTimer = null;
            resume.run();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        Request request = (Request) message;
        if (closed) {
            request.release();
            return;
        }
        waiting.add(request);
        dispatch(ctx);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        flush(ctx);
        ctx.fireChannelReadComplete();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        dispatch(ctx);
        flush(ctx);
        ctx.fireChannelWritabilityChanged();
    }

    /** Starts what may be started and opens or shuts the tap. */
    private void dispatch(ChannelHandlerContext ctx) {
        if (dispatching) {
            return;
        }
        dispatching = true;
        try {
            while (!closed && !waiting.isEmpty() && room(ctx)) {
                start(ctx, waiting.remove());
            }
        } finally {
            dispatching = false;
        }
        ctx.channel().config().setAutoRead(!closed && waiting.isEmpty() && room(ctx));
    }

    private boolean room(ChannelHandlerContext ctx) {
        return deferred == null
                && outstanding.size() < OUTSTANDING_MAX
                && outstandingBytes < OUTSTANDING_BYTES_MAX
                && ctx.channel().isWritable()
                && !throttled(ctx);
    }

    /** Whether a quota holds back the next request. If so, dispatching resumes when the throttle ends. */
    private boolean throttled(ChannelHandlerContext ctx) {
        long nanos = session.throttleNanos();
        if (nanos > 0 && throttleTimer == null) {
            throttleTimer = ctx.executor()
                    .schedule(
                            () -> {
                                throttleTimer = null;
                                dispatch(ctx);
                                flush(ctx);
                            },
                            nanos,
                            TimeUnit.NANOSECONDS);
        }
        return throttleTimer != null;
    }

    private void start(ChannelHandlerContext ctx, Request request) {
        Slot slot = new Slot(request);
        outstanding.add(slot);
        outstandingBytes += slot.bytes;
        CompletionStage<ApiMessage> stage;
        try {
            stage = handlers.apply(request, session);
        } catch (RuntimeException | Error e) {
            finished(ctx, slot, null, e);
            return;
        }
        stage.whenComplete((answer, failure) -> {
            if (ctx.executor().inEventLoop()) {
                finished(ctx, slot, answer, failure);
            } else {
                try {
                    ctx.executor().execute(() -> finished(ctx, slot, answer, failure));
                } catch (java.util.concurrent.RejectedExecutionException e) {
                    // the event loops have stopped: nobody is left to answer
                    request.release();
                    SliceRecords.releaseAll(answer);
                }
            }
        });
    }

    private void finished(ChannelHandlerContext ctx, Slot slot, ApiMessage answer, Throwable failure) {
        ApiMessage sent = answer;
        if (failure != null && !closed) {
            SliceRecords.releaseAll(answer);
            observer.failed(slot.request.api());
            sent = report(slot.request, Causes.of(failure));
            if (sent == null) {
                close(ctx);
            }
        }
        slot.request.release();
        if (closed) {
            SliceRecords.releaseAll(sent);
            return;
        }
        slot.answer = sent;
        slot.done = true;
        drain(ctx);
        if (!dispatching) {
            dispatch(ctx);
            flush(ctx);
        }
    }

    private void drain(ChannelHandlerContext ctx) {
        while (!closed && !outstanding.isEmpty() && outstanding.peek().done) {
            Slot slot = outstanding.remove();
            outstandingBytes -= slot.bytes;
            observer.answered(slot.request.api(), Platform.nanoTime() - slot.request.arrivalNanos());
            if (slot.answer != null) {
                observer.response(slot.request.api(), slot.answer);
            }
            // a response that cannot be encoded is reported, and the connection closed, by the codec
            ctx.write(new Response(slot.request, slot.answer));
            if (++unflushed >= UNFLUSHED_MAX) {
                flush(ctx);
            }
        }
    }

    private void flush(ChannelHandlerContext ctx) {
        if (unflushed > 0) {
            unflushed = 0;
            ctx.flush();
        }
    }

    /** Null when the connection is to be closed, else what tells the client. */
    private ApiMessage report(Request request, Throwable failure) {
        if (failure instanceof CloseConnection) {
            LOG.info("closing {}: {} {}: {}", session, request.api().name(), request.version(), failure.getMessage());
            return null;
        }
        ApiMessage answer = null;
        try {
            answer = failure instanceof Error ? null : UnexpectedErrors.answer(request);
        } catch (RuntimeException e) {
            failure.addSuppressed(e);
        }
        LOG.error(
                "{}: {} version {} of client {} failed unexpectedly{}",
                session,
                request.api().name(),
                request.version(),
                printable(request.header().clientId()),
                answer == null ? "; closing the connection" : "",
                failure);
        return answer;
    }

    /** A client id as it may appear in a log: short and without control characters. */
    static String printable(String text) {
        if (text == null) {
            return "(none)";
        }
        String cut = text.length() > 100 ? text.substring(0, 100) + "..." : text;
        return Printable.of(cut);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        Throwable root = cause instanceof DecoderException && cause.getCause() != null ? cause.getCause() : cause;
        if (!closed) {
            if (root instanceof MalformedFrame) {
                LOG.warn("closing {}: {}", session, root.getMessage());
            } else if (root instanceof IOException) {
                LOG.debug("connection of {} ended: {}", session, root.toString());
            } else if (root instanceof OutOfMemoryError) {
                // of buffers outside the heap: without heap the process ends by itself
                LOG.warn(
                        "closing {}: there is no memory for its request while others are being received ({});"
                                + " KAGAMI_JVM_OPTS=-XX:MaxDirectMemorySize=... gives more",
                        session,
                        root.getMessage());
            } else {
                LOG.error("closing {}: unexpected failure", session, root);
            }
        }
        close(ctx);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof IdleStateEvent) {
            if (throttleTimer != null || deferred != null) {
                return;
            }
            // An operation may take longer than the idle time; it ends when it makes no progress.
            if (!outstanding.isEmpty()
                    && PrivateApi.isOperation(outstanding.peek().request.api().key())) {
                return;
            }
            LOG.debug("closing {}: no traffic for the idle time", session);
            close(ctx);
            return;
        }
        ctx.fireUserEventTriggered(event);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        // A producer with acks=0 may disconnect while a quota still holds back its last requests.
        dispatching = true;
        session.close();
        resumeDeferred();
        while (!closed && !waiting.isEmpty()) {
            Request request = waiting.remove();
            if (request.body() instanceof ProduceRequestData produce && produce.acks() == 0) {
                start(ctx, request);
            } else {
                request.release();
            }
        }
        discard();
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        discard();
    }

    private void close(ChannelHandlerContext ctx) {
        discard();
        ctx.close();
    }

    /** Frames of requests with handlers are released when those end: a loop may still read them. */
    private void discard() {
        closed = true;
        session.close();
        resumeDeferred();
        if (throttleTimer != null) {
            throttleTimer.cancel(false);
        }
        waiting.forEach(Request::release);
        waiting.clear();
        for (Slot slot : outstanding) {
            if (slot.done) {
                SliceRecords.releaseAll(slot.answer);
            }
        }
        outstanding.clear();
        outstandingBytes = 0;
    }
}

import type { StreamMuxer } from "@libp2p/interface";

/** The members of @libp2p/yamux's stream that flow control uses. The package does not export the class. */
interface YamuxStream {
  readonly state: number;
  /** The bytes that the other side may still send. */
  readonly recvWindowCapacity: number;
  readonly recvWindow: number;
  sendWindowUpdate(): void;
}

/** Both kinds of new stream pass through one of these methods before they carry any frame. */
interface YamuxMuxer {
  onCreateStream(): YamuxStream;
  onRemoteStream(stream: YamuxStream): void;
}

/** `StreamState.Init` and `SYNReceived`, in which a window update also opens or acknowledges the stream. */
const OPENING_STATES: readonly number[] = [0, 2];

/**
 * Makes a muxer's streams replenish their window only once half of it is used, as hashicorp/yamux does.
 * @libp2p/yamux 8.0.3 answers every data frame with a window update, which doubles the packets of small messages.
 */
export function batchWindowUpdates(muxer: StreamMuxer): void {
  const yamux = muxer as unknown as YamuxMuxer;
  const create = yamux.onCreateStream.bind(yamux);
  const accept = yamux.onRemoteStream.bind(yamux);
  yamux.onCreateStream = () => withBatchedUpdates(create());
  yamux.onRemoteStream = (stream) => accept(withBatchedUpdates(stream));
}

function withBatchedUpdates(stream: YamuxStream): YamuxStream {
  const send = stream.sendWindowUpdate.bind(stream);
  stream.sendWindowUpdate = () => {
    if (stream.recvWindowCapacity <= stream.recvWindow / 2 || OPENING_STATES.includes(stream.state)) send();
  };
  return stream;
}

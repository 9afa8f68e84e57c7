import {
  create,
  type DescMessage,
  type DescMethod,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { type CallOptions, type ChannelOptions, Client, credentials, Metadata } from "@grpc/grpc-js";

export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface ClientOptions {
  readonly token?: string | undefined;
  readonly certificate?: KeyPair;
  readonly channel?: ChannelOptions;
}

interface RequestOptions extends CallOptions {
  readonly metadata?: Readonly<Record<string, string>>;
}

type Method<In extends DescMessage, Out extends DescMessage> = DescMethod & { input: In; output: Out };

/** A typed client for tests and benchmarks. It connects to a port on loopback, and trusts any certificate. */
export class TestClient {
  readonly #client: Client;
  readonly #token: string | undefined;
  readonly #streams: { cancel(): void }[] = [];

  constructor(port: number, { certificate, channel, token }: ClientOptions) {
    const [key, cert] = [certificate?.key, certificate?.cert].map((pem) => (pem ? Buffer.from(pem) : null));
    const unverified = { rejectUnauthorized: false, checkServerIdentity: () => undefined };
    this.#token = token;
    this.#client = new Client(`127.0.0.1:${port}`, credentials.createSsl(null, key, cert, unverified), {
      "grpc.ssl_target_name_override": "localhost",
      "grpc.enable_http_proxy": 0,
      "grpc.use_local_subchannel_pool": 1,
      ...channel,
    });
  }

  close(): void {
    for (const stream of this.#streams) stream.cancel();
    this.#client.close();
  }

  /** @returns the response, and a function that cancels the call */
  call<In extends DescMessage, Out extends DescMessage>(
    method: Method<In, Out>,
    request: MessageInitShape<In>,
    options: RequestOptions = {},
  ): Promise<MessageShape<Out>> & { cancel(): void } {
    const { promise, resolve, reject } = Promise.withResolvers<MessageShape<Out>>();
    const call = this.#client.makeUnaryRequest(
      ...this.#arguments(method, request, options),
      (error, response) => (response === undefined ? reject(error) : resolve(response)),
    );
    return Object.assign(promise, { cancel: () => call.cancel() });
  }

  /** Starts a stream, which is cancelled by `close`. */
  stream<In extends DescMessage, Out extends DescMessage>(
    method: Method<In, Out>,
    request: MessageInitShape<In>,
  ) {
    const stream = this.#client.makeServerStreamRequest(...this.#arguments(method, request, {}));
    // `next` reports errors if a test calls it.
    stream.on("error", () => {});
    this.#streams.push(stream);
    const messages: AsyncIterator<MessageShape<Out>, undefined> = stream[Symbol.asyncIterator]();
    return {
      /** @returns undefined at the end */
      next: async (): Promise<MessageShape<Out> | undefined> => (await messages.next()).value,
      cancel: () => stream.cancel(),
    };
  }

  #arguments<In extends DescMessage, Out extends DescMessage>(
    method: Method<In, Out>,
    request: MessageInitShape<In>,
    { metadata = {}, ...options }: RequestOptions,
  ) {
    const { input, output }: { input: In; output: Out } = method;
    const login = this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` };
    return [
      `/${method.parent.typeName}/${method.name}`,
      (fields: MessageInitShape<In>) => Buffer.from(toBinary(input, create(input, fields))),
      (bytes: Buffer) => fromBinary(output, bytes),
      request,
      Metadata.fromHttp2Headers({ ...login, ...metadata }),
      options,
    ] as const;
  }
}

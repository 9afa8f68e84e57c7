import { abortable } from "@pi-controller/runtime";

/**
 * Turns a producer that pushes into an async iterable. The producer pauses while the mailbox is not empty, so a slow reader
 * costs one batch of messages.
 */
export class Mailbox<Message> {
  readonly #messages: Message[] = [];
  #arrived: PromiseWithResolvers<void> | undefined;

  get size(): number {
    return this.#messages.length;
  }

  put(message: Message): void {
    this.#messages.push(message);
    this.#arrived?.resolve();
  }

  /**
   * Yields the messages until the signal aborts, and then throws its reason.
   *
   * @param onEmpty called whenever the reader has taken all messages
   */
  async *read(signal: AbortSignal, onEmpty: () => void): AsyncGenerator<Message, never> {
    for (;;) {
      signal.throwIfAborted();
      if (this.size === 0) onEmpty();
      if (this.size === 0) {
        this.#arrived = Promise.withResolvers();
        await abortable(this.#arrived.promise, signal);
      }
      yield this.#messages.shift() as Message;
    }
  }
}

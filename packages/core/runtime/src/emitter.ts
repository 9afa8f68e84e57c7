/** Removes a listener. Calling it twice does nothing. */
export type Unsubscribe = () => void;

/** The listeners for one kind of event. A listener that throws is reported and does not stop the others. */
export class Emitter<T> {
  /** Copied on write: a listener that unsubscribes another one must not make `emit` skip a third. */
  #listeners: readonly ((value: T) => void)[] = [];
  readonly #onError: (error: unknown) => void;

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError;
  }

  on(listener: (value: T) => void): Unsubscribe {
    // Wrapped, so that a listener given twice counts twice and unsubscribes once each.
    const entry = (value: T) => listener(value);
    this.#listeners = [...this.#listeners, entry];
    return () => {
      this.#listeners = this.#listeners.filter((listening) => listening !== entry);
    };
  }

  emit(value: T): void {
    for (const listener of this.#listeners) {
      try {
        listener(value);
      } catch (error) {
        this.#onError(error);
      }
    }
  }
}

/** A map of bounded size that evicts the least recently written entry. Use `BoundedCache` if entries vary in size. */
export class RecentMap<Key, Value> extends Map<Key, Value> {
  readonly #maximum: number;

  constructor(maximum: number) {
    super();
    this.#maximum = maximum;
  }

  override set(key: Key, value: Value): this {
    this.delete(key);
    super.set(key, value);
    if (this.size > this.#maximum) this.delete(this.keys().next().value as Key);
    return this;
  }
}

/** The items of a repeated field that are too many to hold or to encode at once. Each call of `read` yields the same ones. */
export class Pages<Item> {
  readonly read: () => AsyncIterable<readonly Item[]> | Iterable<readonly Item[]>;

  constructor(read: Pages<Item>["read"]) {
    this.read = read;
  }

  map<Other>(convert: (item: Item) => Other): Pages<Other> {
    const { read } = this;
    return new Pages(async function* () {
      for await (const page of read()) yield page.map((item) => convert(item));
    });
  }
}

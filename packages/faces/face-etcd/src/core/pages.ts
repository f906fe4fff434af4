import { mapAsync } from "@revoada/utils";

/** The items of a repeated field that are too many to hold or to encode at once. Each call of `read` yields the same ones. */
export class Pages<Item> {
  readonly read: () => AsyncIterable<readonly Item[]> | IteratorObject<readonly Item[]>;

  constructor(read: Pages<Item>["read"]) {
    this.read = read;
  }

  map<Other>(convert: (item: Item) => Other): Pages<Other> {
    const convertPage = (page: readonly Item[]): Other[] => page.map((item) => convert(item));
    return new Pages(() => {
      const pages = this.read();
      return Symbol.asyncIterator in pages ? mapAsync(pages, convertPage) : pages.map(convertPage);
    });
  }
}

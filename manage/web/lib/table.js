// Tables. The node filters, sorts and pages long lists, so the browser never has more than one page of them.
import m from "mithril";
import { ApiError, get } from "./api.js";
import { count } from "./format.js";
import { refresh } from "./state.js";

const PAGE_SIZE = 50;

/** @template Row @param {Column<Row>[]} columns @param {Row[]} rows @param {(column: Column<Row>) => View} heading */
export function table(columns, rows, heading = (column) => column.title) {
  /** @param {Column<Row>} column */
  const style = (column) => ({ class: `${column.numeric ? "numeric" : ""} ${column.optional ? "optional" : ""}` });
  if (rows.length === 0) return m("p.muted", "None.");
  return m(".scroll", m("table",
    m("thead", m("tr", columns.map((column) => m("th[scope=col]", style(column), heading(column))))),
    m("tbody", rows.map((row) => m("tr", columns.map((column) => m("td", style(column), column.cell(row))))))));
}

/** The filter and the page of a table. */
class Pager {
  filter = "";
  page = 1;

  /** @param {number} rows that pass the filter @param {() => void} onChange @param {View} [more] */
  controls(rows, onChange, more) {
    const pages = Math.max(1, Math.ceil(rows / PAGE_SIZE));
    /** @param {number} page */
    const turn = (page) => {
      this.page = page;
      onChange();
    };
    /** @param {{target: HTMLInputElement}} event */
    const oninput = (event) => {
      this.filter = event.target.value;
      turn(1);
    };
    return m(".toolbar",
      m("input[type=search]", { placeholder: "Filter (press /)", "aria-label": "Filter", oninput }), more,
      m("span.muted.grow", `${count(rows)} in all`),
      pages > 1 && [
        m("button", { disabled: this.page <= 1, onclick: () => turn(this.page - 1) }, "Previous"),
        m("span", `${count(this.page)} of ${count(pages)}`),
        m("button", { disabled: this.page >= pages, onclick: () => turn(this.page + 1) }, "Next"),
      ]);
  }
}

/**
 * A list that the node pages.
 * @template Row
 */
export class RemoteTable extends Pager {
  sort = "";
  isReversed = false;
  isPattern = false;
  /** @type {Paged<Row>} */ result = { items: [], page_count: 0, filtered_count: 0, total_count: 0 };

  /** @param {Column<Row>[]} columns */
  constructor(columns) {
    super();
    this.columns = columns;
  }

  /** @param {string} target @returns {Promise<void>} */
  async load(target) {
    const order = this.sort ? { sort: this.sort, sort_reverse: this.isReversed } : null;
    try {
      this.result = await get(target, { page: this.page, page_size: PAGE_SIZE, name: this.filter, use_regex: this.isPattern, ...order });
    } catch (error) {
      if (!(error instanceof ApiError) || error.kind !== "page_out_of_range" || this.page === 1) throw error;
      this.page = 1;
      return this.load(target);
    }
  }

  /** @param {Column<Row>} column */
  heading({ title, sort, numeric }) {
    if (!sort) return title;
    const onclick = () => {
      this.isReversed = this.sort === sort ? !this.isReversed : Boolean(numeric);
      Object.assign(this, { sort, page: 1 });
      refresh();
    };
    return m("button.plain", { onclick }, title, this.sort === sort && (this.isReversed ? " ↓" : " ↑"));
  }

  view() {
    const onchange = () => {
      this.isPattern = !this.isPattern;
      refresh();
    };
    return [
      this.controls(this.result.filtered_count, refresh, m("label.check", m("input[type=checkbox]", { onchange }), "Regex")),
      table(this.columns, this.result.items, (column) => this.heading(column)),
    ];
  }
}

/** A list that the API only has as a whole. The filter searches all values. */
export class LocalTable extends Pager {
  /** @template Row @param {Column<Row>[]} columns @param {Row[]} all */
  view(columns, all) {
    const wanted = JSON.stringify(this.filter).slice(1, -1).toLowerCase();
    const values = (/** @type {Row} */ row) => JSON.stringify(row).replace(/"\w+":/g, "").toLowerCase();
    const rows = wanted ? all.filter((row) => values(row).includes(wanted)) : all;
    if ((this.page - 1) * PAGE_SIZE >= rows.length) this.page = 1;
    return [
      (all.length > 10 || wanted !== "") && this.controls(rows.length, () => {}),
      table(columns, rows.slice((this.page - 1) * PAGE_SIZE, this.page * PAGE_SIZE)),
    ];
  }
}

"""embed.py OUTPUT ESBUILD MITHRIL CHART: bundles the management UI, and writes it as the C++ table of assets.hpp."""

import hashlib
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
TYPES = {".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8", ".svg": "image/svg+xml"}
LINE_BYTES = 200


def literal(content):
    def escaped(byte):
        return chr(byte) if 32 <= byte < 127 and chr(byte) not in '"\\?' else f"\\{byte:03o}"

    lines = (content[at : at + LINE_BYTES] for at in range(0, len(content), LINE_BYTES))
    return "\n".join('"' + "".join(map(escaped, line)) + '"' for line in lines)


def row(path, content_type, content, is_immutable):
    return f'{{"/{path}", "{content_type}", {{{literal(content)}, {len(content)}}}, {str(is_immutable).lower()}}},\n'


def main(output, esbuild, mithril, chart):
    def bundle(name):
        options = ["--bundle", "--minify", "--target=es2020", "--log-level=warning", f"--alias:mithril={mithril}"]
        return subprocess.run([esbuild, HERE / name, *options], check=True, stdout=subprocess.PIPE).stdout

    files = {
        "main.js": bundle("main.js"),
        "style.css": bundle("style.css"),
        "chart.js": pathlib.Path(chart).read_bytes(),
        "icon.svg": (HERE / "icon.svg").read_bytes(),
    }
    page, rows = (HERE / "index.html").read_text(), ""
    for name, content in files.items():
        path = f"assets/{hashlib.sha256(content).hexdigest()[:12]}-{name}"
        page = page.replace(f'"{name}"', f'"{path}"')
        rows += row(path, TYPES[pathlib.Path(name).suffix], content, True)
    for path in ("", "index.html"):
        rows += row(path, "text/html; charset=utf-8", page.encode(), False)
    pathlib.Path(output).write_text(
        '#include "manage/web/assets.hpp"\n'
        "std::span<const warren::manage::WebAsset> warren::manage::web_assets() {\n"
        f"static constexpr WebAsset kAssets[] = {{\n{rows}}};\nreturn kAssets;\n}}\n"
    )


if __name__ == "__main__":
    main(*sys.argv[1:])

"""MkDocs hooks that build the site from Markdown that is written for GitHub.

The site has the same layout as the checkout, so a relative link works in both. Each warning fails the build.
"""
import html
import json
import logging
import os
import re
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parents[3]
INDEX = "docs/README.md"
LINK = re.compile(r"\[([^\]]*)\]\(([^)#]+)[^)]*\)")
# Other linked files get the suffix .txt, so that a browser shows them instead of saving them.
KEPT_SUFFIXES = {".md", ".png", ".svg", ".json", ".yaml"}

log = logging.getLogger("mkdocs.hooks")


def pages() -> list[str]:
    return sorted(str(page.relative_to(ROOT)) for page in [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")])


def read(page: str) -> str:
    return (ROOT / page).read_text(encoding="utf-8")


def resolve(page: str, target: str) -> str:
    return os.path.normpath(os.path.join(os.path.dirname(page), unquote(target)))


def links(page: str, text: str) -> list[tuple[str, str]]:
    """Returns the title and the path in the checkout of each relative link in a part of the page."""
    return [(title, resolve(page, target)) for title, target in LINK.findall(text) if not urlsplit(target).scheme]


def entry(title: str, page: str) -> dict[str, Any]:
    """Returns an entry of the navigation. The README.md of a directory brings the pages that it lists there."""
    if not page.endswith("/README.md"):
        return {title: page}
    listed = [path for _, path in links(page, read(page)) if Path(path).parent == Path(page).parent]
    return {title: list(dict.fromkeys([page, *listed]))}


def on_config(config: Any) -> None:
    """Makes a section of the navigation from each `##` section of the index."""
    config.nav = [{"Overview": "README.md"}, {"Contents": INDEX}]
    for section in read(INDEX).split("\n## ")[1:]:
        heading, _, text = section.partition("\n")
        config.nav.append({heading: [entry(title, path) for title, path in links(INDEX, text) if path.endswith(".md")]})
    # The sitemap and the page for error 404 would need the address of the site.
    config.theme.static_templates.clear()


def on_files(files: Any, config: Any) -> None:
    """Replaces the content of docs with all pages, and with the files of the checkout that they link to."""
    # MkDocs is not imported, so that mypy can check this file quickly, and on machines without MkDocs.
    new_file = type(next(iter(files)))
    for file in list(files):
        if Path(file.abs_src_path).is_relative_to(config.docs_dir) or file.src_path == "sitemap.xml":
            files.remove(file)
    linked = {path for page in pages() for _, path in links(page, read(page)) if not path.startswith(("..", "/"))}
    for path in sorted({*pages(), *linked, config.theme["logo"]}):
        if (ROOT / path).is_file():
            file = new_file(path, str(ROOT), config.site_dir, use_directory_urls=False)
            if Path(path).suffix not in KEPT_SUFFIXES:
                file.url += ".txt"
                file.abs_dest_path += ".txt"
            files.append(file)


def on_nav(nav: Any, config: Any, files: Any) -> None:
    listed = {page.file.src_path for page in nav.pages}
    for file in files.documentation_pages():
        if file.src_path not in listed:
            log.warning("%s is missing from the navigation; list it in %s", file.src_path, INDEX)


def github_anchors() -> Callable[[str, str], str]:
    """Returns a function that names the headings of one page as GitHub does."""
    seen: Counter[str] = Counter()

    def anchor(heading: str, separator: str) -> str:
        name = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", separator)
        seen[name] += 1
        return name if seen[name] == 1 else f"{name}-{seen[name] - 1}"

    return anchor


def on_page_markdown(markdown: str, page: Any, config: Any, files: Any) -> None:
    config.mdx_configs["toc"]["slugify"] = github_anchors()


def on_page_content(content: str, page: Any, config: Any, files: Any) -> str:
    def repair(link: re.Match[str]) -> str:
        """MkDocs ignores a target without a suffix. A directory has no page, so only the text of its link stays."""
        target = ROOT / resolve(page.file.src_path, link[1])
        if target.is_dir():
            return link[2]
        return f'<a href="{link[1]}.txt">{link[2]}</a>' if target.is_file() and not target.suffix else link[0]

    content = re.sub(r'<a href="([^"#:]+)">(.*?)</a>', repair, content)
    # In a table, GitHub reads \| as | even inside a code span.
    return re.sub(r"<td.*</td>", lambda cell: cell[0].replace("\\|", "|"), content)


def on_post_build(config: Any) -> None:
    site = Path(config.site_dir)
    write_offline_search(site)
    check_links(site)


def write_offline_search(site: Path) -> None:
    """A page from file:// can neither fetch the index nor start a worker from a file, but it can load a script."""
    index = (site / "search/search_index.json").read_text(encoding="utf-8")
    worker = next(site.glob("assets/javascripts/workers/search.*.min.js")).read_text(encoding="utf-8")
    (site / "search/offline.js").write_text(
        f"var __search = {{index: Promise.resolve({index}),"
        f" worker: URL.createObjectURL(new Blob([{json.dumps(worker)}], {{type: 'text/javascript'}}))}};\n",
        encoding="utf-8")


def check_links(site: Path) -> None:
    """Checks the links in the text of the finished pages. MkDocs 1.4 does not check anchors."""
    texts = {str(page.relative_to(site)): page.read_text(encoding="utf-8").partition("<article")[2].partition("</article>")[0]
             for page in site.rglob("*.html")}
    anchors = {page: set(re.findall(r'<\w+ [^>]*\bid="([^"]*)"', text)) for page, text in texts.items()}
    for page, text in texts.items():
        for address in re.findall(r'<(?:a|img) [^>]*\b(?:href|src)="([^"]*)"', text):
            url = urlsplit(html.unescape(address))
            if url.scheme:
                continue
            target = resolve(page, url.path) if url.path else page
            if target.startswith(("..", "/")) or not (site / target).is_file():
                log.warning("%s links to %s, which does not exist", page, address)
            elif url.fragment and target in anchors and unquote(url.fragment) not in anchors[target]:
                log.warning("%s links to %s, but that page has no such heading", page, address)

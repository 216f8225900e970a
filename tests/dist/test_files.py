"""The files of `make dist`, without a host."""
import os
import re
import subprocess
from pathlib import Path

import pytest

from jepsen.stage import cache
from jepsen.stage.scene import ROOT


def run(*argv, code=0, **options):
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=900, **options)
    assert done.returncode == code, done.stdout
    return done.stdout


@pytest.fixture(params=["regent", "regent-agent"])
def tree(dist, tmp_path, request):
    run("tar", "-xf", *dist.glob(f"{request.param}-[0-9]*.tar.gz"), "--strip-components=1", "-C", tmp_path)
    return tmp_path


def test_checksums(dist):
    assert run("sha256sum", "-c", "SHA256SUMS", cwd=dist).count(": OK") == 6


def test_lintian(dist):
    run("lintian", "--allow-root", "--fail-on", "error,warning", *dist.glob("*.deb"))


def test_rpmlint(dist):
    said = run("rpmlint", "--strict", "--config", f"{ROOT}/deploy/dist/rpmlint.toml", *dist.glob("*.rpm"))
    assert "2 packages and 0 specfiles checked; 0 errors, 0 warnings" in said


def test_each_library_has_its_licence(tree):
    licences = tree / "share/doc/regent/licences"
    packages = dict(re.findall(r"^(lib\S+): (\S+),", (licences / "README").read_text(), re.M))
    assert set(packages) == {file.name for file in tree.glob("lib/regent/*.so.*")}
    assert all((licences / package).stat().st_size > 500 for package in packages.values())
    assert ("libraft.so.0" in packages) == (tree / "sbin/regentd").exists() and (licences / "LGPL-2.1").exists()


def elf_files(tree):
    return [file for file in tree.rglob("*") if file.is_file() and not file.is_symlink()
            and file.read_bytes().startswith(b"\x7fELF")]


def test_no_file_looks_for_libraries_outside_the_tree(tree):
    paths = {file: run("patchelf", "--print-rpath", file).strip() for file in elf_files(tree)}
    assert {os.path.normpath(path.replace("$ORIGIN", str(file.parent))) for file, path in paths.items() if path} == {
        f"{tree}/lib/regent"}


def fetch_old_system(path):
    run("micromamba", "create", "--yes", "--prefix", f"{path}.new", "--override-channels", "--channel", "conda-forge",
        "sysroot_linux-64=2.34", "openssl=3.0", "libcurl")
    os.rename(f"{path}.new", path)


def test_loads_with_glibc_2_34(tree, conda_forge):
    """OpenSSL 3.0 and libcurl are conda-forge's too, so that no library of this machine takes part."""
    system = Path(cache.kept("conda-glibc-2.34", fetch_old_system))
    glibc = system / "x86_64-conda-linux-gnu/sysroot/lib64"
    loader = glibc / "ld-linux-x86-64.so.2", "--library-path", f"{glibc}:{tree}/lib/regent:{system}/lib"
    assert "version 2.34" in run(loader[0], "--version")
    files = elf_files(tree)
    assert {"regent-agent", "caching_sha2_password.so"} <= {file.name for file in files}
    for file in files:  # As `ldd -r`: a symbol or a version that is missing makes a line of its own.
        said = run(*loader, file, env={"LD_TRACE_LOADED_OBJECTS": "1", "LD_BIND_NOW": "1", "LD_WARN": "1"})
        assert re.fullmatch(rf"(\t(linux-vdso|(\S+ => )?({re.escape(str(system))}|{tree})).*\n)+", said), said
        if file.parent.name in ("bin", "sbin"):
            assert "usage" in run(*loader, file, "--help").lower()


@pytest.mark.parametrize("function, version", [("arc4random", "GLIBC_2.36"), ("curl_version", "CURL_OPENSSL_4")])
def test_the_build_refuses_symbols_that_other_systems_lack(tmp_path, function, version):
    run("gcc", "-o", tmp_path / "program", "-x", "c", "-", "-lcurl",
        input=f"void {function}(void); int main(void) {{ {function}(); }}")
    said = run(f"{ROOT}/deploy/dist/symbols", tmp_path, "GLIBC_2.34", "OPENSSL_3.0.0", code=1)
    assert f"program needs {version}" in said and f"(for {function})" in said

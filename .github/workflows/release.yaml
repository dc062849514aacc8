name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  tests:
    uses: ./.github/workflows/tests.yaml

  kind:
    uses: ./.github/workflows/kind.yaml

  wheel:
    runs-on: ubuntu-24.04
    strategy:
      matrix:
        python: ["3.11", "3.12", "3.13"]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - run: pip install --require-hashes -r requirements-build.lock
      - name: Check that the tag is the package's version
        run: test "v$(hatchling version)" = "$GITHUB_REF_NAME"
      - run: hatchling build --target wheel
      - name: Check that the wheel has the C kernels
        run: python -m zipfile --list dist/*.whl | grep '_compiled.*\.so'
      - uses: actions/upload-artifact@v4
        with:
          name: wheel-${{ matrix.python }}
          path: dist/*.whl

  publish:
    needs: [tests, kind, wheel]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v5
        with:
          pattern: wheel-*
          path: dist
          merge-multiple: true
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_ENV"
      - name: Push the image
        run: docker buildx build --platform linux/amd64,linux/arm64 --tag "$IMAGE:${GITHUB_REF_NAME#v}" --push .
      - name: Push the chart, with that image as its default
        run: |
          sed -i "s|^  repository: berth$|  repository: $IMAGE|" charts/berth/values.yaml
          helm package charts/berth --destination dist
          helm push dist/berth-*.tgz "oci://$IMAGE/charts"
      - run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}

# PostgreSQL 17, with the traits of its official image. build-main.ts builds it.
FROM scratch AS amd64
ADD --link base.tar /
RUN echo 'deb [trusted=yes] file:/mirror ./' >/etc/apt/sources.list
RUN --mount=from=mirror,target=/mirror apt-get -qq update && apt-get -qq install --no-install-recommends gosu passwd
RUN groupadd --system --gid 999 postgres \
 && useradd --system --gid postgres --uid 999 --home-dir /var/lib/postgresql --shell /bin/bash postgres \
 && install -d -o postgres -g postgres -m 1777 /var/lib/postgresql
ENV LANG=C.UTF-8 PATH=/usr/local/bin:/usr/sbin:/usr/bin:/usr/lib/postgresql/17/bin
RUN mkdir -p /etc/postgresql-common && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.conf
# The compiler of queries would double the size of the image.
RUN --mount=from=mirror,target=/mirror apt-get -qq install --no-install-recommends postgresql-17 \
 && rm -r /usr/lib/*/libLLVM* /usr/lib/*/libz3* /usr/lib/postgresql/17/lib/bitcode /usr/lib/postgresql/17/lib/llvmjit*
RUN printf "listen_addresses = '*'\njit = off\n" >>/usr/share/postgresql/17/postgresql.conf.sample
# Deletes files of lower layers, and replaces a directory of one.
RUN rm -r /etc/apt/sources.list /var/lib/apt/lists/* /var/run/postgresql \
 && install -d -o postgres -g postgres -m 3777 /var/run/postgresql
ENV PGDATA=/var/lib/postgresql/data
RUN install -d -o postgres -g postgres -m 1777 "$PGDATA"
VOLUME /var/lib/postgresql/data
COPY --chmod=755 postgres/entrypoint /usr/local/bin/
ENTRYPOINT ["entrypoint"]
CMD ["postgres"]
HEALTHCHECK --start-period=1m --start-interval=1s CMD pg_isready --host localhost
STOPSIGNAL SIGINT
EXPOSE 5432

# No program of this architecture can run in the build, so a node that takes the wrong image fails.
FROM scratch AS arm64
COPY postgres/entrypoint /

FROM $TARGETARCH
